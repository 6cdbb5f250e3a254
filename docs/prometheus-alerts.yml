# Prometheus alert rules for Banyan. operation/monitoring.md explains how to install them.
# The name of each scrape job for a Banyan program must begin with "banyan".
groups:
  - name: banyan-targets
    rules:
      - alert: BanyanTargetDown
        expr: up{job=~"banyan.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            Prometheus cannot reach {{ $labels.instance }}. Check that the program and its machine
            are running, and read the program's log.
      - alert: BanyanNothingScraped
        expr: absent(up{job=~"banyan.*"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            No scrape job has a name that begins with "banyan", so a program that dies raises no
            alert. Add or rename the jobs in the configuration of Prometheus.
      - alert: BanyanCertificateExpiring
        expr: 0 < banyan_certificate_expires_in_seconds < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in
            {{ $value | humanizeDuration }}. Renew it as operation/tls.md describes.
      - alert: BanyanCertificateExpired
        expr: banyan_certificate_expires_in_seconds == 0
        labels: {severity: critical}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate of {{ $labels.instance }} has expired, so no
            new connection can use it. Renew it as operation/tls.md describes.

  - name: banyan-servers
    rules:
      - alert: BanyanPrimaryRefusesWrites
        expr: >-
          banyan_refusal_info{requests="writes"}
          and on (job, instance) redis_instance_info{role="master"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            The primary {{ $labels.instance }} refuses writes with {{ $labels.err }}. Run
            `banyan doctor` on it, and look the error code up in operation/troubleshooting.md.
      - alert: BanyanServerRefusesReads
        expr: banyan_refusal_info{requests="reads"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} refuses reads with {{ $labels.err }}. If it is loading data, let
            it finish, because a restart begins the load again. Otherwise run `banyan doctor` on it.
      - alert: BanyanReplicaDisconnected
        expr: redis_master_link_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The replica {{ $labels.instance }} is not in sync with
            {{ $labels.master_host }}:{{ $labels.master_port }}. Check that this primary is running,
            and read the replica's log for the reason.
      - alert: BanyanReplicaLost
        # Relays and backups, which come and go, have the port 0.
        expr: >-
          (count by (job, instance) (banyan_replica_lag_milliseconds{slave_port!="0"})
          or 0 * count by (job, instance) (redis_instance_info))
          < max_over_time(
          count by (job, instance) (banyan_replica_lag_milliseconds{slave_port!="0"})[1h:1m])
          and on (job, instance) redis_instance_info{role="master"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The primary {{ $labels.instance }} has fewer replicas than it had within the last hour.
            Unless you removed one, restart or replace the missing replica.
      - alert: BanyanReplicaLagging
        expr: banyan_replica_lag_milliseconds{slave_state="online", slave_port!="0"} > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} is more than 10 seconds
            behind {{ $labels.instance }}. Check the replica's CPU, its disk and the network.
      - alert: BanyanMaxLagRefusesWrites
        # A slow link lets some writes through between the refusals, so no single scrape shows it.
        expr: increase(banyan_max_lag_refused_seconds_total[5m]) > 10
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} has refused writes for {{ $value | humanizeDuration }} of the
            last five minutes, because no replica was within primary-max-lag. Check its replicas and
            the network.
      - alert: BanyanMemoryNearlyFull
        expr: >-
          redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
          and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"}
          unless on (job, instance) redis_data_disk_ok == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxmemory and will
            refuse writes when it is full. Raise maxmemory, delete keys or add a shard.
      - alert: BanyanDataDiskNearlyFull
        expr: >-
          redis_data_disk_value_bytes / (redis_data_disk_capacity_bytes > 0) > 0.9
          and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The values of {{ $labels.instance }} fill {{ $value | humanizePercentage }} of their
            room on disk. Raise data-disk-size, delete keys or add a shard.
      - alert: BanyanIndexFailed
        expr: redis_search_indexes_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            An index does not fit into the memory of {{ $labels.instance }}, so its searches fail.
            `INFO search` names it. Raise maxmemory, delete keys or drop the index.
      - alert: BanyanIndexRejectsKeys
        expr: increase(redis_search_errors_indexing_failures[10m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            Clients keep writing keys that an index of {{ $labels.instance }} must leave out.
            `FT.INFO` names the last key and the reason.
      - alert: BanyanPersistenceFailing
        expr: >-
          redis_rdb_last_bgsave_status == 0 or redis_aof_last_write_status == 0
          or redis_aof_last_bgrewrite_status == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} could not write its snapshot or its append-only file. Check the
            free space and the permissions of its data directory, and read its log.
      - alert: BanyanConnectionsRejected
        expr: increase(redis_rejected_connections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} has rejected connections. Look in CLIENT LIST for an application
            that leaks connections, or raise maxclients.
      - alert: BanyanWritesDropped
        expr: banyan_dropped_writes_files > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            A failover has dropped writes of {{ $labels.instance }}, which keeps them in its data
            directory. Recover them as operation/troubleshooting.md describes, and then remove the files.

  - name: banyan-sentinels
    rules:
      - alert: BanyanSentinelPrimaryDown
        expr: max without (master_address, master_status) (redis_sentinel_master_status) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The Sentinel {{ $labels.instance }} sees the primary of {{ $labels.master_name }} as
            down, and no failover has replaced it. Read the Sentinel's log for the reason.
      - alert: BanyanSentinelQuorumUnreachable
        expr: max without (message) (redis_sentinel_master_ckquorum_status) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            The Sentinel {{ $labels.instance }} reaches too few others for a failover of
            {{ $labels.master_name }}. Start the missing Sentinels, or repair the network.
      - alert: BanyanSentinelNoReplica
        expr: max without (master_address) (redis_sentinel_master_ok_slaves) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The Sentinel {{ $labels.instance }} knows no running replica of
            {{ $labels.master_name }}, so a failover is impossible. Start or add a replica.
      - alert: BanyanSentinelTilted
        expr: redis_sentinel_tilt == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            The Sentinel {{ $labels.instance }} is in TILT mode and starts no failover. Check
            whether its machine is overloaded or its clock jumps.

  - name: banyan-clusters
    rules:
      - alert: BanyanClusterDown
        expr: redis_cluster_state == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} reports that its cluster is down. Look in CLUSTER NODES for failed
            primaries, and start them or their replicas.
      - alert: BanyanClusterSlotsUnserved
        expr: redis_cluster_slots_ok < 16384 and redis_cluster_state == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} knows a working primary for only {{ $value }} of the 16384 slots.
            Start the primaries that CLUSTER NODES shows as failed, or assign the missing slots.
      - alert: BanyanClusterMoveUnfinished
        expr: banyan_cluster_slots_moving > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} has been moving slots for two hours. Check whether the move still
            advances. If its tool has died, finish it with `redis-cli --cluster fix`.

  - name: banyan-quorum
    rules:
      - alert: BanyanQuorumNoMajority
        expr: max by (quorum_group) (banyan_quorum_majority) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            No voter of the group "{{ $labels.quorum_group }}" has a majority, so writes fail. Run
            `banyan doctor` on a voter, and start the voters that are missing.
      - alert: BanyanQuorumNoSpareVoter
        expr: >-
          sum by (quorum_group) (banyan_quorum_complete)
          < max by (quorum_group) (banyan_quorum_voters)
          and sum by (quorum_group) (banyan_quorum_complete)
          <= floor(max by (quorum_group) (banyan_quorum_voters) / 2) + 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The group "{{ $labels.quorum_group }}" has only {{ $value }} running voters with complete
            data, and cannot lose another. Restore the missing voters before any maintenance.
      - alert: BanyanQuorumVoterIncomplete
        expr: banyan_quorum_complete == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            The voter {{ $labels.instance }} has not caught up since its restart. Check its link to
            the primary, and do not restart other voters until it has.

  - name: banyan-sites
    rules:
      - alert: BanyanSiteOffline
        expr: banyan_site_online == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} is not receiving the writes of the site {{ $labels.site }}. Check
            that site and the network, and read the log for the state of the link.
      - alert: BanyanSiteLagging
        expr: banyan_site_lag_milliseconds > 60000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The site {{ $labels.site }} lacks writes of {{ $labels.instance }} that are more than a
            minute old. Check the bandwidth between the sites, and the load of that site.

  - name: banyan-proxies
    rules:
      - alert: BanyanProxyCannotReachServer
        expr: rate(banyan_proxy_server_unsent_total[2m]) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: >-
            The proxy {{ $labels.instance }} cannot send requests to {{ $labels.server }}. Check that
            server, and read the proxy's log for the cause.
      - alert: BanyanProxyRequestsTimingOut
        expr: >-
          rate(banyan_proxy_server_timeouts_total[5m])
          / rate(banyan_proxy_server_requests_total[5m]) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the requests from the proxy {{ $labels.instance }}
            to {{ $labels.server }} time out. Check that server's slow log and the network.
      - alert: BanyanProxyServerEjected
        expr: increase(banyan_proxy_servers_ejected_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            The proxy {{ $labels.instance }} has left a server out of the ring of
            {{ $labels.pool }}, so its keys went to other servers. Find it in the proxy's log.
      - alert: BanyanProxyClientsEvicted
        expr: increase(banyan_proxy_evicted_clients_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            The proxy {{ $labels.instance }} has disconnected clients that held too much memory. Find
            the application that does not read its replies, or raise the limit.

  - name: banyan-relays
    rules:
      - alert: BanyanRelayStuck
        expr: banyan_relay_stuck == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            An error keeps the relay {{ $labels.instance }} from advancing. Its page /health gives
            the reason; the relay continues by itself once you have removed the cause.
      - alert: BanyanRelayUnhealthy
        expr: banyan_relay_healthy == 0 unless banyan_relay_stuck == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            The target of the relay {{ $labels.instance }} has not been a complete copy for half an
            hour. Read the relay's page /health; a large snapshot may only need more time.
      - alert: BanyanRelayLagging
        expr: banyan_relay_lag_seconds > 60
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The relay {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its source.
            Check whether the target and the network keep up with the writes.

  - name: banyan-backups
    rules:
      - alert: BanyanBackupOverdue
        expr: banyan_backup_age_seconds > banyan_backup_age_max_seconds
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} has verified no backup for {{ $value | humanizeDuration }}. Read
            its page /health and its log, and check the free space of the destination.
      - alert: BanyanBackupLogBehind
        expr: banyan_backup_log_age_seconds > 120
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} has stored no writes for {{ $value | humanizeDuration }}, so they
            could not be restored. Check that it reaches both the source and the destination.
      - alert: BanyanBackupUnhealthy
        expr: banyan_backup_healthy == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            The backup program {{ $labels.instance }} has reported a problem for half an hour. Its
            page /health gives the reason.
