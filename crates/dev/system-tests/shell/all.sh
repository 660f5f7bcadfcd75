# shellcheck shell=bash
# The functions of all scripts. Commands also have these variables:
#   TESTS    this crate's folder
#   SHARED   the folder that the hosts share. Each VM has its own copy
#   SYSTOLE  the program
#   HOSTS    the kind of host
#   PEER     the other stack: systole, or a version of Pacemaker
#   RUN      the host's /run
set -o pipefail
shopt -s inherit_errexit
export DEBIAN_FRONTEND=noninteractive
for part in checks hosts cluster packages databases replicated storage disks remote restarts faults lab; do
    # shellcheck source=/dev/null
    . "$TESTS/shell/$part.sh"
done
unset part
