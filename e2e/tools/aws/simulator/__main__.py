"""The command line."""

import argparse
import logging
from datetime import timedelta
from ipaddress import IPv4Address

from . import addresses, cloud, control, groups, quirks, refresh, refusals, server


def endpoint(text: str) -> tuple[str, int]:
    address, _, port = text.rpartition(":")
    return str(IPv4Address(address)), int(port)


def main() -> None:
    parser = argparse.ArgumentParser(prog="simulator", description="Simulates AWS for its Cluster API provider.")
    parser.add_argument("--listen", type=endpoint, required=True, metavar="ADDRESS:PORT")
    parser.add_argument(
        "--balancer-address", type=IPv4Address, required=True, metavar="IP", help="the name of every load balancer"
    )
    parser.add_argument(
        "--warmup", type=float, default=30, metavar="SECONDS", help="how long a refresh waits after each new instance"
    )
    options = parser.parse_args()
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    logging.getLogger("werkzeug").setLevel(logging.WARNING)

    cloud.seed()
    addresses.install(options.balancer_address)
    refusals.install()
    quirks.install()
    groups.install()
    refresh.install()
    host, port = options.listen
    server.serve(host, port, control.application(str(options.balancer_address)), timedelta(seconds=options.warmup))


main()
