#!/bin/bash
# Succeeds if the node of this container serves clients.
exec -a ready-probe.sh /usr/local/bin/helenus
