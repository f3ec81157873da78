"""Addresses that real hosts can take, and none that leads out of the test bed."""

import itertools
import time
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models import elastic_ip_addresses
from moto.ec2.models.elastic_network_interfaces import NetworkInterface
from moto.ec2.models.subnets import Subnet
from moto.elb.models import LoadBalancer
from moto.elbv2.models import FakeLoadBalancer

from .cloud import live_instances
from .patch import Method, around, replace

# NAT gateways need Elastic IPs. This range is reserved for documentation, and is routed nowhere.
ELASTIC = IPv4Network("192.0.2.0/24")


def install(balancer: IPv4Address) -> None:
    last_use: dict[str, float] = {}

    def private_address(subnet: Subnet, **_: Any) -> str:
        # The hosts of all VPCs share one network.
        taken = {str(balancer), *(instance.private_ip for instance in live_instances())}
        free = [address for address in map(str, list(subnet.cidr)[4:-1]) if address not in taken]
        if not free:
            raise EC2ClientError("InsufficientFreeAddressesInSubnet", f"No free addresses in subnet '{subnet.id}'.")
        # The host of a terminated instance may still be shutting down, so its address comes last.
        address = min(free, key=lambda address: last_use.get(address, 0))
        last_use[address] = time.monotonic()
        return address

    def name_balancer(original: Method, self: Any, *args: Any, **kwargs: Any) -> None:
        original(self, *args, **kwargs)
        self.dns_name = str(balancer)

    elastic = itertools.cycle(map(str, ELASTIC.hosts()))
    replace(Subnet, "get_available_subnet_ip", private_address)
    replace(NetworkInterface, "check_auto_public_ip", lambda _: None)
    replace(elastic_ip_addresses, "random_ip", lambda: next(elastic))
    around(FakeLoadBalancer, "__init__")(name_balancer)
    around(LoadBalancer, "__init__")(name_balancer)
