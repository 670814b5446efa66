"""What the forwarder's summary says of relays."""


def relay_summary(fleet):
    """`relays`: where others reach this node, with null or why not. `relayed`: nodes that are reached over this one."""
    own = fleet.settings.node.encode() if fleet.settings else None
    relayed = sorted(name.decode() for name in fleet.hub.mailboxes if name != own)
    return {"relays": fleet.relays.mailboxes(), "relayed": relayed}
