"""Requests of the provider that AWS accepts and moto fails on."""

from typing import Any

from moto.autoscaling.models import FakeAutoScalingGroup
from moto.ec2.models.security_groups import SecurityGroupRule
from moto.ec2.responses.launch_templates import LaunchTemplates
from moto.elbv2.exceptions import TargetGroupNotFoundError
from moto.elbv2.models import ELBv2Backend

from .patch import Method, around


def create_rule(
    original: Method, self: Any, backend: Any, protocol: str, group: str, first: Any, last: Any, *args: Any, **more: Any
) -> None:
    """Protocols such as IP-in-IP have no ports."""
    original(self, backend, protocol, group, first or 0, last or 0, *args, **more)
    if self.ip_protocol not in ("tcp", "udp", "icmp", "58"):
        self.from_port = self.to_port = None


def describe_target_groups(original: Method, self: Any, load_balancer_arn: str | None, *args: Any, **more: Any) -> Any:
    """A new load balancer has no target groups, which is not an error."""
    try:
        return original(self, load_balancer_arn, *args, **more)
    except TargetGroupNotFoundError:
        if load_balancer_arn:
            return []
        raise


def set_subnets(original: Method, self: Any, zones: list[str], subnets: str | None, **more: Any) -> None:
    """The provider puts a space after each comma."""
    original(self, zones, subnets and subnets.replace(" ", ""), **more)


def read_number(original: Method, self: Any, name: str, *args: Any) -> Any:
    """A range of launch template versions may end at $Latest."""
    return None if name == "MaxVersion" and self._get_param(name) == "$Latest" else original(self, name, *args)


def install() -> None:
    around(SecurityGroupRule, "__init__")(create_rule)
    around(ELBv2Backend, "describe_target_groups")(describe_target_groups)
    around(FakeAutoScalingGroup, "_set_azs_and_vpcs")(set_subnets)
    around(LaunchTemplates, "_get_int_param")(read_number)
