/** Servers that run only as images. The table of tasks names them too, but an agent need not load that. */
export const OTHER_SERVERS =
  'mongo|mongodb|kith-mongodb|couchdb|clickhouse|mssql|influxdb|elasticsearch|opensearch|meilisearch|rabbitmq|memcached|minio|kafka';
export const AS_IMAGE =
  'Kith has no add-on for this server, but runs its image. If a Compose file has it, run `kith compose:up`. Otherwise follow `kith help docs/data/addons.md#other-servers`';
