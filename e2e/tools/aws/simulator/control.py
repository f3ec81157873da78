"""The API under /testbed, through which tests read the state and cause failures."""

from flask import Flask, abort

from . import state
from .cloud import IMAGE, ec2, failed_zones, live_instances, terminate
from .leftovers import resources
from .state import Json


def application(balancer_address: str) -> Flask:
    app = Flask(__name__)
    seeded = resources()

    @app.get("/testbed/state")
    def read_state() -> Json:
        running = [instance for instance in live_instances() if instance.is_running()]
        return {
            "image": IMAGE,
            "instances": state.instances(running, balancer_address),
            "targets": state.targets(running),
            "leftovers": sorted(resources() - seeded),
        }

    @app.post("/testbed/instances/<instance_id>/terminate")
    def terminate_instance(instance_id: str) -> Json:
        if all(instance.id != instance_id for instance in live_instances()):
            abort(404)
        terminate([instance_id])
        return {}

    @app.post("/testbed/zones/<zone>/<any(fail, recover):action>")
    def change_zone(zone: str, action: str) -> Json:
        if not ec2.get_zone_by_name(zone):
            abort(404)
        if action == "fail":
            failed_zones.add(zone)
            terminate([instance.id for instance in live_instances() if instance.availability_zone == zone])
        else:
            failed_zones.discard(zone)
        return {}

    app.register_error_handler(404, lambda _: ({"error": "no such instance, zone or path"}, 404))
    return app
