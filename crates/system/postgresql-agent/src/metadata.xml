<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="postgresql" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">PostgreSQL 15 or newer with synchronous replication on two to five nodes, as a promotable clone. It promotes a copy only when that has all acknowledged commits, and brings failed copies back by itself. It needs fencing. 'systole database add postgresql' prepares the hosts and creates the resource.</longdesc>
  <shortdesc lang="en">Replicated PostgreSQL</shortdesc>
  <parameters>
    <parameter name="database_id" required="1" unique-group="database">
      <longdesc lang="en">The id that 'systole database add' has given to this database. Copies with another id neither vote nor are repaired.</longdesc>
      <shortdesc lang="en">Id of the database</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="members" required="1">
      <longdesc lang="en">The nodes that have a copy, separated by commas. The list is also recorded in the database, and nothing is promoted while the two differ.</longdesc>
      <shortdesc lang="en">Nodes with a copy</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="addresses">
      <longdesc lang="en">The addresses at which the members reach each other, in the same order. The default is their names.</longdesc>
      <shortdesc lang="en">Addresses of the members</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="bindir" required="1">
      <longdesc lang="en">The directory of postgres, psql and pg_rewind.</longdesc>
      <shortdesc lang="en">Directory of the programs</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="datadir" required="1">
      <longdesc lang="en">The data directory. It must not be a mount point or a symbolic link. The agent keeps its own files in DATADIR.systole.</longdesc>
      <shortdesc lang="en">Data directory</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="config">
      <longdesc lang="en">The server's configuration file. The default is postgresql.conf in the data directory.</longdesc>
      <shortdesc lang="en">Configuration file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="logfile">
      <longdesc lang="en">The file for the output of the server and of repairs. The default is server.log in DATADIR.systole.</longdesc>
      <shortdesc lang="en">Log file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="port">
      <longdesc lang="en">The server's TCP port on all members.</longdesc>
      <shortdesc lang="en">Port</shortdesc>
      <content type="integer" default="5432"/>
    </parameter>
    <parameter name="user">
      <longdesc lang="en">The system user that owns the data.</longdesc>
      <shortdesc lang="en">System user</shortdesc>
      <content type="string" default="postgres"/>
    </parameter>
    <parameter name="unit">
      <longdesc lang="en">The systemd unit that would start this server without the cluster. The agent keeps it from starting.</longdesc>
      <shortdesc lang="en">Packaged systemd unit</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="300s"/>
    <action name="stop" timeout="300s"/>
    <action name="promote" timeout="300s"/>
    <action name="demote" timeout="300s"/>
    <action name="monitor" timeout="20s" interval="2s" depth="0" role="Promoted"/>
    <action name="monitor" timeout="20s" interval="3s" depth="0" role="Unpromoted"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
