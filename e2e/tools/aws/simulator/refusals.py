"""Requests that EC2 refuses and moto would accept."""

import base64
from typing import Any

from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models.instance_types import INSTANCE_TYPES
from moto.ec2.models.instances import InstanceBackend
from moto.ec2.models.launch_templates import LaunchTemplate

from .cloud import ec2, failed_zones
from .patch import Method, around

USER_DATA_LIMIT = 16384


def check_size(user_data: object, code: str) -> None:
    if user_data and len(base64.b64decode(str(user_data))) > USER_DATA_LIMIT:
        raise EC2ClientError(code, f"User data is limited to {USER_DATA_LIMIT} bytes")


def run_instances(
    original: Method, self: InstanceBackend, image: str, count: int, user_data: object, *args: Any, **options: Any
) -> Any:
    check_size(user_data, "InvalidParameterValue")
    ec2.describe_images(ami_ids=[image] if image else [])
    kind = options["instance_type"]
    if kind not in INSTANCE_TYPES:
        raise EC2ClientError("InvalidParameterValue", f"Invalid value '{kind}' for InstanceType.")
    subnet = options.get("subnet_id") or next((nic.get("SubnetId") for nic in options.get("nics", [])), None)
    if not subnet:
        raise EC2ClientError("MissingInput", "No subnets found for the default VPC. Please specify a subnet.")
    zone = ec2.get_subnet(subnet).availability_zone
    if zone in failed_zones:
        raise EC2ClientError(
            "InsufficientInstanceCapacity",
            f"We currently do not have sufficient {kind} capacity in the Availability Zone you requested ({zone}).",
        )
    return original(self, image, count, user_data, *args, **options)


def create_version(original: Method, self: LaunchTemplate, data: dict[str, Any], description: str) -> Any:
    check_size(data.get("UserData"), "InvalidUserData.Malformed")
    return original(self, data, description)


def install() -> None:
    around(InstanceBackend, "run_instances")(run_instances)
    around(LaunchTemplate, "create_version")(create_version)
