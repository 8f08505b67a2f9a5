#!/bin/bash
# Runs the container's command. Derived images remove the last line or insert their own before it, so that line must stay as it is.
trap 'exit 143' TERM # a container's first process gets only the signals that it traps
case ${1--} in
-*) set -- cassandra -f "$@" ;;
esac
if [ "$1" = cassandra ]; then
	# With this variable, the node gives up root and listens at the container's address.
	export VIA_HELENUS_ENTRY_POINT=yes
fi
exec "$@"
