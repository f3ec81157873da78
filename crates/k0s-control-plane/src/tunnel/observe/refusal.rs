//! Why the API server has refused a write.

use api::reasons::k0s_control_plane::tunnel_ready as reasons;
use cluster_api::conditions::find;
use reconcile::{Condition, Effect};

use crate::observed::Observed;
use crate::tunnel::FIELD;

/// Explains why the API server refuses the public Service.
pub async fn refused<A>(
    client: &kube::Client,
    observed: &Observed,
    effect: &Effect<A>,
    error: &kube::Error,
) -> Option<Condition> {
    let (Effect::Apply(object), kube::Error::Api(status)) = (effect, error) else { return None };
    if object.types.as_ref()?.kind != "Service" || status.code != 422 {
        return None;
    }
    let tunnel = observed.object.spec.k0s_config_spec.tunnel()?;
    let Some(port) = workload::taken_node_port(&status.message) else {
        let message = format!(
            "{FIELD}: {}; correct serverNodePort and tunnelingNodePort, or set them to 0",
            status.message
        );
        return Some(Condition::new(reasons::TYPE, false, reasons::PORT_REFUSED, message));
    };
    let field = if tunnel.api_port() == Some(port) { "tunnelingNodePort" } else { "serverNodePort" };
    let known = observed.object.status.as_ref().and_then(|it| find(&it.conditions, reasons::TYPE));
    let beginning = format!("{FIELD}.{field}: {port} is held by");
    // The write is repeated every few seconds, and finding the holder takes a list of all Services.
    if let Some(known) = known.filter(|it| it.message.starts_with(&beginning)) {
        return Some(Condition::new(reasons::TYPE, false, reasons::PORT_CONFLICT, &known.message));
    }
    let holder = workload::node_port_holder(client, observed.namespace(), port).await;
    let or_any = if [tunnel.api_port(), tunnel.server_port()].contains(&Some(port)) {
        ", or 0 to let Kubernetes choose one"
    } else {
        ""
    };
    let message = format!("{beginning} {holder}; choose another port{or_any}");
    Some(Condition::new(reasons::TYPE, false, reasons::PORT_CONFLICT, message))
}
