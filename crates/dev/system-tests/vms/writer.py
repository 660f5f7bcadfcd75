"""A client for the directive `writes`: appends each number on standard input to a file, and answers when it is synced.

Arguments: the file, the pause before each write in seconds, and for NFS the server's address.
"""

import fcntl
import os
import sys
import time


def server() -> str:
    """This host, or the one that has the address: a machine's MAC address ends with its number."""
    if not sys.argv[3:]:
        return os.uname().nodename
    with open("/proc/net/arp", encoding="ascii") as table:
        return next(f"node{row[3][-1]}" for row in map(str.split, table) if row[0] == sys.argv[3])


def write(line: str) -> str:
    try:
        with open(sys.argv[1], "ab") as file:
            if not sys.argv[3:]:
                # on GFS2, two nodes that append at once can get the same offset
                fcntl.flock(file, fcntl.LOCK_EX)
            # a crash may have left half a line
            file.write(f"\n{line}".encode())
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        with open("/run/write-errors", "a", encoding="utf-8") as log:
            print(error, file=log)
        return str(error)
    return f"ok {server()}"


for number in sys.stdin:
    time.sleep(float(sys.argv[2]))
    print(write(number), flush=True)
