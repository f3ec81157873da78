"""Serves AWS's APIs and the control API on one port, and keeps the auto scaling groups going."""

import threading
import time
from collections.abc import Iterable
from datetime import timedelta
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server

from . import groups, refresh
from .cloud import autoscaling, lock


def serve(host: str, port: int, control: WSGIApplication, warmup: timedelta) -> None:
    aws: WSGIApplication = DomainDispatcherApplication(create_backend_app)

    def dispatch(environ: WSGIEnvironment, start_response: StartResponse) -> Iterable[bytes]:
        with lock:
            return (control if environ["PATH_INFO"].startswith("/testbed/") else aws)(environ, start_response)

    server = make_server(host, port, dispatch, threaded=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    # In the main thread, so that a fault ends the process instead of leaving the groups stuck.
    while True:
        time.sleep(1)
        with lock:
            for group in autoscaling.autoscaling_groups.values():
                groups.fill(group)
                refresh.advance(group, warmup)
