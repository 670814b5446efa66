# Used by `fleet lab`, which puts its own inventory in place of this one, and adds a random p2p:identitySecret.
# The lab's own fleet also gets an open p2p:relay, because its containers accept no connections.
config:
  p2p:inventory: lab/lab.yaml
  # The lab has no internet access; it serves packages itself.
  p2p:packageIndex: http://10.77.0.1:8080/simple/
  # Nine hosts share the cores of one machine, so fewer scripts at a time are faster.
  p2p:probeParallel: "2"
  # What looks at the lab's hosts from outside; without it they would be closed to it too.
  p2p:firewall:
    allow: [10.77.0.1]
