//! The setup as JSON. The Secret contains it besides the cloud-config, for our infrastructure provider, which then need
//! not parse the cloud-config.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;
use serde::{Deserialize, Serialize};

use crate::{Argv, Command, Custom, File, NodeSetup, ParseError, Permissions, Rendering};

/// The version of this format. An unknown version is refused, because an older release would ignore a part of it.
const FORM: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Setup {
    form: u32,
    files: Vec<JsonFile>,
    commands: Vec<JsonCommand>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    custom: Option<Content>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    install: Option<Vec<String>>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct JsonFile {
    path: String,
    content: Content,
    permissions: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    owner: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    append: bool,
    #[serde(default, skip_serializing_if = "JsonRendering::is_auto")]
    rendering: JsonRendering,
}

/// Text is stored as it is, so people can read it.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Content {
    Text(String),
    Base64(String),
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
enum JsonRendering {
    #[default]
    Auto,
    Literal,
    Jinja,
}

impl JsonRendering {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the signature that serde calls")]
    fn is_auto(&self) -> bool {
        matches!(self, Self::Auto)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum JsonCommand {
    Run(JsonArgv),
    Pipe(Vec<JsonArgv>),
    Script(String),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct JsonArgv {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    env: Vec<(String, String)>,
    words: Vec<String>,
}

pub fn to_json(setup: &NodeSetup) -> SecretBytes {
    let NodeSetup { files, commands, custom, install } = setup;
    let setup = Setup {
        form: FORM,
        files: files.iter().map(file_out).collect(),
        commands: commands.iter().map(command_out).collect(),
        custom: custom.as_ref().map(|custom| content_out(&custom.text)),
        install: install.clone(),
    };
    // These are strings, numbers and lists, which always have a JSON form.
    serde_json::to_vec(&setup).unwrap_or_default().into()
}

/// Reads what [`to_json`] wrote.
pub fn from_json(text: &[u8]) -> Result<NodeSetup, ParseError> {
    let Setup { form, files, commands, custom, install } =
        serde_json::from_slice(text).map_err(|why| ParseError::Json(why.to_string()))?;
    if form != FORM {
        return Err(ParseError::Json(format!(
            "the format has version {form}, but this release only supports version {FORM}"
        )));
    }
    let custom = custom.map(content_in).transpose()?.map(|text| Custom { text });
    Ok(NodeSetup {
        files: files.into_iter().map(file_in).collect::<Result<_, _>>()?,
        commands: commands.into_iter().map(command_in).collect(),
        custom,
        install,
    })
}

fn file_out(file: &File) -> JsonFile {
    let File { path, content, permissions, owner, append, rendering } = file;
    JsonFile {
        path: path.clone(),
        content: content_out(content),
        permissions: permissions.to_string(),
        owner: owner.clone(),
        append: *append,
        rendering: match rendering {
            Rendering::Auto => JsonRendering::Auto,
            Rendering::Literal => JsonRendering::Literal,
            Rendering::Jinja => JsonRendering::Jinja,
        },
    }
}

fn file_in(file: JsonFile) -> Result<File, ParseError> {
    let JsonFile { path, content, permissions, owner, append, rendering } = file;
    let permissions: Permissions =
        permissions.parse().map_err(|why: crate::PermissionsError| ParseError::Json(why.to_string()))?;
    let rendering = match rendering {
        JsonRendering::Auto => Rendering::Auto,
        JsonRendering::Literal => Rendering::Literal,
        JsonRendering::Jinja => Rendering::Jinja,
    };
    Ok(File { path, content: content_in(content)?, permissions, owner, append, rendering })
}

fn content_out(content: &SecretBytes) -> Content {
    match content.expose_str() {
        Some(text) => Content::Text(text.to_owned()),
        None => Content::Base64(STANDARD.encode(content.expose())),
    }
}

fn content_in(content: Content) -> Result<SecretBytes, ParseError> {
    match content {
        Content::Text(text) => Ok(text.into()),
        Content::Base64(text) => STANDARD
            .decode(text)
            .map(SecretBytes::from)
            .map_err(|_| ParseError::Json("the content of a file is not valid base64".to_owned())),
    }
}

fn command_out(command: &Command) -> JsonCommand {
    let argv = |argv: &Argv| {
        let Argv { env, words } = argv;
        JsonArgv { env: env.clone(), words: words.clone() }
    };
    match command {
        Command::Run(words) => JsonCommand::Run(argv(words)),
        Command::Pipe(stages) => JsonCommand::Pipe(stages.iter().map(argv).collect()),
        Command::Script(text) => JsonCommand::Script(text.clone()),
    }
}

fn command_in(command: JsonCommand) -> Command {
    let argv = |argv: JsonArgv| Argv { env: argv.env, words: argv.words };
    match command {
        JsonCommand::Run(words) => Command::Run(argv(words)),
        JsonCommand::Pipe(stages) => Command::Pipe(stages.into_iter().map(argv).collect()),
        JsonCommand::Script(text) => Command::Script(text),
    }
}
