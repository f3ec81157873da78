"""The one account and region that are simulated, and what they hold at the start."""

import threading

from moto.autoscaling.models import autoscaling_backends
from moto.core.models import DEFAULT_ACCOUNT_ID
from moto.ec2.models import ec2_backends
from moto.ec2.models.amis import Ami
from moto.ec2.models.instances import Instance
from moto.elb.models import elb_backends
from moto.elbv2.models import elbv2_backends
from moto.iam.models import iam_backends
from moto.secretsmanager.models import secretsmanager_backends

REGION = "us-east-1"
IMAGE = "ami-0123456789abcdef0"

autoscaling = autoscaling_backends[DEFAULT_ACCOUNT_ID][REGION]
ec2 = ec2_backends[DEFAULT_ACCOUNT_ID][REGION]
elb = elb_backends[DEFAULT_ACCOUNT_ID][REGION]
elbv2 = elbv2_backends[DEFAULT_ACCOUNT_ID][REGION]
secrets = secretsmanager_backends[DEFAULT_ACCOUNT_ID][REGION]

# moto is not thread-safe, so every request and every round of the auto scaling groups holds this.
lock = threading.Lock()
failed_zones: set[str] = set()


def seed() -> None:
    ec2.amis[IMAGE] = Ami(
        ec2, IMAGE, name="testbed", architecture="x86_64", virtualization_type="hvm", root_device_type="ebs"
    )
    iam = iam_backends[DEFAULT_ACCOUNT_ID]["global"]
    for role in ("control-plane", "nodes"):
        iam.create_instance_profile(f"{role}.cluster-api-provider-aws.sigs.k8s.io", "/", [])


def live_instances() -> list[Instance]:
    return [instance for instance in ec2.all_instances() if instance.state != "terminated"]


def terminate(ids: list[str]) -> None:
    """Does what TerminateInstances does: groups and load balancers learn of it too."""
    if ids:
        ec2.terminate_instances(ids)
        autoscaling.notify_terminate_instances(ids)
        elbv2.notify_terminate_instances(ids)
