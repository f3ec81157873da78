"""Prints the public items whose types differ in two files of rustdoc's JSON: signatures.py RELEASED PRESENT

cargo-semver-checks finds removed items, and counts parameters, but does not compare types.
"""

import json
import sys


class Crate:
    """The signatures of a crate's public items, by each path under which they can be used."""

    def __init__(self, file):
        with open(file, encoding="utf-8") as source:
            crate = json.load(source)
        self.index, self.paths, self.signatures = crate["index"], crate["paths"], {}
        root = self.index[str(crate["root"])]
        self.add(root, [root["name"]], [])

    def items(self, ids):
        """Those of other crates are left out, and are compared there."""
        return [self.index[str(id)] for id in ids if str(id) in self.index]

    def add(self, item, path, above):
        """`above` are the items that lead to this one. Re-exports can form a circle."""
        if item in above:
            return
        [(kind, inner)] = item["inner"].items()
        if kind == "function":
            parameters = [type_ for _, type_ in inner["sig"]["inputs"]]
            shape = {"async": inner["header"]["is_async"], "fn": parameters, "->": inner["sig"]["output"]}
            shape["where"] = inner["generics"]
        elif kind in ("constant", "assoc_const", "static"):
            # A table may grow with the variants of an enum.
            element = inner["type"].get("array", {}).get("type")
            shape = {"array": element} if element else inner["type"]
        elif kind == "type_alias":
            shape = inner["type"]
        else:
            shape = inner if kind == "struct_field" else None
        if shape:
            self.signatures.setdefault("::".join(path), set()).add(self.text(shape, above[-1]["name"]))
        for member in self.members(kind, inner):
            export = member["inner"].get("use")
            for target in self.items([export["id"]]) if export else [member]:
                name = [] if export and export["is_glob"] else [(export or member)["name"]]
                self.add(target, path + name, [*above, item])

    def members(self, kind, inner):
        if kind == "trait":
            return self.items(inner["items"])
        if kind == "variant":
            return self.items(fields(inner["kind"]))
        if kind not in ("module", "struct", "enum"):
            return []
        blocks = [it["inner"]["impl"] for it in self.items(inner.get("impls", []))]
        methods = [id for block in blocks if not block["trait"] for id in block["items"]]
        ids = inner.get("items", []) + fields(inner.get("kind")) + methods
        return self.items(inner.get("variants", [])) + [it for it in self.items(ids) if it["visibility"] == "public"]

    def text(self, value, owner):
        """A type has only its own name, so that it may move to another module or be imported differently."""
        if isinstance(value, list):
            return ", ".join(self.text(it, owner) for it in value)
        if not isinstance(value, dict):
            return str(value)
        if value == {"generic": "Self"}:
            return owner
        if "id" in value:
            name = self.paths.get(str(value["id"]), {"path": value["path"].split("::")})["path"][-1]
            arguments = self.text(value["args"] or {}, owner)
            return f"{name}<{arguments}>" if arguments else name
        parts = {key: self.text(it, owner) for key, it in value.items() if it}
        plain = ("resolved_path", "primitive", "generic", "type", "args", "angle_bracketed")
        return " ".join(text if key in plain else f"{key}({text})" for key, text in parts.items() if text)


def fields(kind):
    """The ids of the fields of a struct or a variant."""
    if not isinstance(kind, dict):
        return []
    [inner] = kind.values()
    return inner["fields"] if isinstance(inner, dict) else inner


released, present = (Crate(file).signatures for file in sys.argv[1:])
for path, former in released.items():
    if not former <= present.get(path, former):
        print(f"\n--- changed type: {path}", *(f"was: {it}" for it in former), sep="\n")
        print(*(f"now: {it}" for it in present[path]), sep="\n")
