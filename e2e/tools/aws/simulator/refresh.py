"""Instance refresh, which moto lacks. It replaces the instances of a group one at a time."""

import uuid
from collections import defaultdict
from dataclasses import dataclass, field
from datetime import timedelta

from moto.autoscaling.models import FakeAutoScalingGroup
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.exceptions import ServiceException
from moto.core.responses import ActionResult
from moto.core.utils import utcnow

from .cloud import autoscaling, terminate
from .groups import launch, missing


@dataclass
class Refresh:
    old_instances: set[str]
    launch_first: bool
    status: str = "InProgress"
    id: str = field(default_factory=lambda: str(uuid.uuid4()))


# By the group's ARN, which a later group of the same name does not share. The newest comes first.
history: defaultdict[str, list[Refresh]] = defaultdict(list)


def active(group: FakeAutoScalingGroup) -> Refresh | None:
    return next((refresh for refresh in history[group.arn] if refresh.status == "InProgress"), None)


def advance(group: FakeAutoScalingGroup, warmup: timedelta) -> None:
    refresh = active(group)
    members = group.instance_states
    if not refresh or missing(group) > 0 or any(utcnow() < member.instance.launch_time + warmup for member in members):
        return
    old = [member.instance_id for member in members if member.instance_id in refresh.old_instances]
    if not old:
        refresh.status = "Successful"
    elif refresh.launch_first and missing(group) == 0:
        launch(group, leaving=old[:1])
    else:
        terminate(old[:1])


def group_of(request: AutoScalingResponse) -> FakeAutoScalingGroup:
    name = request._get_param("AutoScalingGroupName")
    if name not in autoscaling.autoscaling_groups:
        raise ServiceException("ValidationError", f"AutoScalingGroup name not found - {name}")
    return autoscaling.autoscaling_groups[name]


def start_instance_refresh(request: AutoScalingResponse) -> ActionResult:
    group = group_of(request)
    if active(group):
        raise ServiceException("InstanceRefreshInProgress", "An Instance Refresh is already in progress.")
    launch_first = request._get_param("Preferences.MinHealthyPercentage") == 100
    refresh = Refresh({member.instance_id for member in group.instance_states}, launch_first)
    history[group.arn].insert(0, refresh)
    return ActionResult({"InstanceRefreshId": refresh.id})


def cancel_instance_refresh(request: AutoScalingResponse) -> ActionResult:
    group = group_of(request)
    refresh = active(group)
    if not refresh:
        raise ServiceException("ActiveInstanceRefreshNotFound", "No in progress or pending Instance Refresh found.")
    refresh.status = "Cancelled"
    # Removes the spare instance of a refresh that launches first.
    group.set_desired_capacity(group.desired_capacity)
    return ActionResult({"InstanceRefreshId": refresh.id})


def describe_instance_refreshes(request: AutoScalingResponse) -> ActionResult:
    group = group_of(request)
    refreshes = [
        {"InstanceRefreshId": refresh.id, "AutoScalingGroupName": group.name, "Status": refresh.status}
        for refresh in history[group.arn]
    ]
    return ActionResult({"InstanceRefreshes": refreshes})


def install() -> None:
    for action in (start_instance_refresh, cancel_instance_refresh, describe_instance_refreshes):
        setattr(AutoScalingResponse, action.__name__, action)
