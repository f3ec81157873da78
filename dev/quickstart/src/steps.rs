//! The steps to a first cluster: which others each one needs, and how long it takes.

/// The program that executes a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    /// Cargo, as the user.
    Cargo,
    /// This program, as the user.
    Quickstart,
    /// The program `demo`, as the user.
    Demo,
    /// The program `demo`, as root.
    DemoAsRoot,
}

/// A step. It starts when all steps that it needs have finished.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    pub name: &'static str,
    pub needs: &'static [&'static str],
    /// The text that is shown while it runs.
    pub doing: &'static str,
    /// Seconds that it took for the first time on two cores, while other steps were running.
    pub seconds: f64,
    pub program: Program,
    pub args: &'static [&'static str],
    /// What to try if it fails.
    pub remedy: &'static str,
}

const CONTINUE: &str = "hack/quickstart          (continues where it ended)";
const START_OVER: &str = "hack/quickstart down && hack/quickstart";

/// All steps; each one is listed after those that it needs.
pub const STEPS: [Step; 11] = [
    Step {
        name: "k0smotron",
        needs: &[],
        doing: "compiling k0smotron",
        seconds: 330.0,
        program: Program::Cargo,
        args: &[
            "build",
            "--locked",
            // It builds nothing, but gives dependencies the features that they have in `cargo test`.
            "--examples",
            // The manager is copied into an image and imported at each start.
            "--config=profile.dev.package.manager.strip=true",
            "--workspace",
            "--bin",
            "manager",
            "--bin",
            "snapshot",
            "--bin",
            "demo",
            "--bin",
            "kubectl-k0smotron",
        ],
        remedy: CONTINUE,
    },
    Step {
        name: "kubernetes",
        needs: &[],
        doing: "preparing Kubernetes and etcd",
        seconds: 570.0,
        program: Program::Quickstart,
        args: &["tools", "kubernetes"],
        remedy: CONTINUE,
    },
    Step {
        name: "cluster-api",
        needs: &["kubernetes"],
        doing: "preparing Cluster API",
        seconds: 70.0,
        program: Program::Quickstart,
        args: &["tools", "cluster-api"],
        remedy: CONTINUE,
    },
    Step {
        name: "packages",
        needs: &["k0smotron"],
        doing: "unpacking containerd and runc",
        seconds: 20.0,
        program: Program::DemoAsRoot,
        args: &["packages"],
        remedy: "sudo apt-get update && hack/quickstart",
    },
    Step {
        name: "rootfs",
        needs: &["packages"],
        doing: "building the root file system of a host",
        seconds: 80.0,
        program: Program::DemoAsRoot,
        args: &["rootfs"],
        remedy: CONTINUE,
    },
    Step {
        name: "k0s",
        needs: &["packages", "cluster-api"],
        doing: "preparing k0s or its stand-in",
        seconds: 60.0,
        program: Program::Demo,
        args: &["k0s"],
        remedy: CONTINUE,
    },
    Step {
        name: "management",
        needs: &["packages", "kubernetes"],
        doing: "starting the management cluster",
        seconds: 15.0,
        program: Program::DemoAsRoot,
        args: &["management"],
        remedy: START_OVER,
    },
    Step {
        name: "providers",
        needs: &["management", "cluster-api"],
        doing: "installing Cluster API and k0smotron",
        seconds: 25.0,
        program: Program::DemoAsRoot,
        args: &["providers"],
        remedy: START_OVER,
    },
    Step {
        name: "image",
        needs: &["management", "k0s"],
        doing: "building the image of control planes",
        seconds: 10.0,
        program: Program::DemoAsRoot,
        args: &["image"],
        remedy: START_OVER,
    },
    Step {
        name: "host",
        needs: &["rootfs", "k0s"],
        doing: "starting a host",
        seconds: 10.0,
        program: Program::DemoAsRoot,
        args: &["host"],
        remedy: START_OVER,
    },
    Step {
        name: "cluster",
        needs: &["providers", "image", "host"],
        doing: "creating a cluster with a hosted control plane and a worker",
        seconds: 60.0,
        program: Program::DemoAsRoot,
        args: &["cluster"],
        remedy: START_OVER,
    },
];
