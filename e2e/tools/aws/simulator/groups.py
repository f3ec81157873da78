"""Auto scaling groups that spread over the working zones, and keep trying when a launch fails."""

import logging
from collections import Counter
from collections.abc import Container
from typing import Any

from moto.autoscaling.models import ASG_NAME_TAG, FakeAutoScalingGroup, InstanceState
from moto.core.exceptions import ServiceException
from moto.ec2.utils import parse_user_data

from .cloud import ec2, failed_zones
from .patch import replace

log = logging.getLogger(__name__)


def launch(group: FakeAutoScalingGroup, leaving: Container[str] = ()) -> None:
    assert group.ec2_launch_template and group.vpc_zone_identifier, "a group needs a launch template and subnets"
    version = group.ec2_launch_template.get_version(group.launch_template_version)
    load = Counter(member.availability_zone for member in group.instance_states if member.instance_id not in leaving)
    subnet = min(
        map(ec2.get_subnet, group.vpc_zone_identifier.split(",")),
        key=lambda subnet: (subnet.availability_zone in failed_zones, load[subnet.availability_zone]),
    )
    try:
        reservation = ec2.run_instances(
            version.image_id,
            1,
            parse_user_data(str(version.data.get("UserData", ""))),
            [],
            instance_type=version.instance_type,
            is_instance_type_default=False,
            launch_template={"LaunchTemplateId": version.template.id, "Version": version.number},
            subnet_id=subnet.id,
            tags={"instance": {**group.get_propagated_tags(), ASG_NAME_TAG: group.name}},
        )
    except ServiceException as error:
        log.warning("group %s cannot launch an instance: %s", group.name, error)
    else:
        group.instance_states.append(InstanceState(reservation.instances[0], autoscaling_group=group))


def missing(group: FakeAutoScalingGroup) -> int:
    return (group.desired_capacity or 0) - len(group.instance_states)


def fill(group: FakeAutoScalingGroup, *_: Any) -> None:
    for _instance in range(missing(group)):
        launch(group)


def install() -> None:
    replace(FakeAutoScalingGroup, "replace_autoscaling_group_instances", fill)
