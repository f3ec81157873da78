"""Changes moto's classes in place, because moto has no hooks."""

from collections.abc import Callable
from typing import Any

Method = Callable[..., Any]


def around(owner: object, name: str) -> Callable[[Method], None]:
    """Replaces a method by the decorated function, which gets the original as its first argument."""
    original = getattr(owner, name)
    return lambda function: setattr(owner, name, lambda *args, **kwargs: function(original, *args, **kwargs))


def replace(owner: object, name: str, function: Method) -> None:
    """Fails if a new version of moto has dropped the name."""
    around(owner, name)(lambda _original, *args, **kwargs: function(*args, **kwargs))
