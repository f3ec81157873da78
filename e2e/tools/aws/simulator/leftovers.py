"""Lists what exists, so that a test can check that nothing remains."""

from collections.abc import Iterable

from .cloud import autoscaling, ec2, elb, elbv2, live_instances, secrets


def resources() -> set[str]:
    kinds: dict[str, Iterable[str]] = {
        "instance": (instance.id for instance in live_instances()),
        "vpc": ec2.vpcs,
        "subnet": (subnet for zone in ec2.subnets.values() for subnet in zone),
        "internet-gateway": ec2.internet_gateways,
        "nat-gateway": (gateway.id for gateway in ec2.nat_gateways.values() if gateway.state != "deleted"),
        "address": (address.allocation_id or address.public_ip for address in ec2.addresses),
        "route-table": ec2.route_tables,
        "security-group": (group for vpc in ec2.groups.values() for group in vpc),
        "load-balancer": [*elb.load_balancers, *(balancer.name for balancer in elbv2.load_balancers.values())],
        "target-group": (group.name for group in elbv2.target_groups.values()),
        "launch-template": ec2.launch_templates,
        "auto-scaling-group": autoscaling.autoscaling_groups,
        "secret": (secret.name for secret in secrets.secrets.values() if not secret.is_deleted()),
    }
    return {f"{kind} {name}" for kind, names in kinds.items() for name in names}
