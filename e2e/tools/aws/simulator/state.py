"""What the test bed needs to boot hosts, filter their traffic and balance it."""

import base64
import functools
import gzip
import zlib
from collections import defaultdict
from typing import Any

from moto.ec2.models.instances import Instance
from moto.ec2.models.security_groups import SecurityGroup

from .cloud import elbv2

Json = dict[str, Any]


@functools.lru_cache
def user_data(encoded: str) -> Json:
    sent = base64.b64decode(encoded)
    try:
        text = gzip.decompress(sent)
    except OSError, EOFError, zlib.error:
        text = sent
    return {"userData": text.decode(errors="replace"), "userDataBytes": len(sent)}


def security_groups(instance: Instance) -> list[SecurityGroup]:
    return list(instance.nics[0].group_set)


def group_members(running: list[Instance], balancer_address: str) -> defaultdict[str, set[str]]:
    members = defaultdict(set)
    for instance in running:
        for group in security_groups(instance):
            members[group.id].add(f"{instance.private_ip}/32")
    for balancer in elbv2.load_balancers.values():
        for group_id in balancer.security_groups:
            members[group_id].add(f"{balancer_address}/32")
    return members


def ingress(instance: Instance, members: defaultdict[str, set[str]]) -> list[Json]:
    sources: defaultdict[tuple[str, int, int], set[str]] = defaultdict(set)
    for group in security_groups(instance):
        for rule in group.ingress_rules:
            protocol = "1" if rule.ip_protocol == "icmp" else str(rule.ip_protocol)
            first, last = (rule.from_port, rule.to_port) if protocol in ("tcp", "udp") else (0, 65535)
            allowed = sources[protocol, int(first or 0), int(last or 0)]
            if cidr := rule.ip_range.get("CidrIp"):
                allowed.add(cidr)
            allowed.update(members[rule.source_group.get("GroupId", "")])
    return [
        {"protocol": protocol, "from": first, "to": last, "sources": sorted(allowed)}
        for (protocol, first, last), allowed in sorted(sources.items())
        if allowed
    ]


def instances(running: list[Instance], balancer_address: str) -> list[Json]:
    members = group_members(running, balancer_address)
    return [
        {
            "id": instance.id,
            "name": instance.private_dns_name.partition(".")[0],
            "address": instance.private_ip,
            "zone": instance.availability_zone,
            **user_data(str(instance.user_data or "")),
            "ingress": ingress(instance, members),
        }
        for instance in running
    ]


def targets(running: list[Instance]) -> dict[str, list[Json]]:
    addresses = {instance.id: instance.private_ip for instance in running}
    ports: defaultdict[str, list[Json]] = defaultdict(list)
    for balancer in elbv2.load_balancers.values():
        for listener in balancer.listeners.values():
            group = elbv2.target_groups[listener.default_actions[0].data["TargetGroupArn"]]
            ports[str(listener.port)] += [
                {"address": addresses[instance], "port": int(target["Port"])}
                for instance, target in group.targets.items()
                if instance in addresses
            ]
    return ports
