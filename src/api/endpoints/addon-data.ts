import { z } from 'zod';
import { del, get, json, patch, post, put } from '../endpoint.ts';
import type { AddonResource } from '../addons/addon.ts';
import type { ConnectionsResource, EndedConnectionsResource } from '../addons/connection.ts';
import type { Counts } from '../../data/databases/data-counts.ts';
import type { Warned } from '../data/volume.ts';
import type { RedisResource } from '../addons/redis.ts';
import type { OutliersResource, PostgresResource } from '../addons/postgres.ts';

const kill = z.object({
  pid: z
    .int()
    .min(1)
    .max(2 ** 31 - 1),
  force: z.boolean().nullish(),
});

/** The query of `restore` and `replace`, for SQL databases. Without `reset`, the dump decides: see `Load`. `table` may be repeated. */
export const loadQuery = z.object({ reset: z.stringbool().optional(), trash: z.stringbool().default(true) });

/** Kith extensions for the add-ons of built-in providers. */
export const addonDataEndpoints = {
  rotate: post('/kith/addons/:addon/actions/rotate', {
    title: "Rotate an add-on's credentials",
    needs: 'user',
    status: 200,
    mayBePending: true,
    result: json<AddonResource>(),
  }),
  redis: get('/kith/addons/:addon/redis', {
    title: "Show a Redis add-on's server, memory and eviction policy",
    needs: 'user',
    result: json<RedisResource>(),
  }),
  setRedis: patch('/kith/addons/:addon/redis', {
    title: "Set a Redis add-on's eviction policy",
    needs: 'user',
    body: z.object({ maxmemory_policy: z.string() }),
    result: json<RedisResource>(),
  }),
  separate: post('/kith/addons/:addon/actions/separate', {
    title: 'Start to move a Redis add-on to a server of its own',
    needs: 'user',
    status: 200,
    result: json<RedisResource>(),
  }),
  dump: get('/kith/addons/:addon/dump', {
    title: "Download a dump of an add-on's data",
    needs: 'user',
    isStream: true,
    isProtected: true,
  }),
  counts: get('/kith/addons/:addon/counts', {
    title: "Count an add-on's rows or keys",
    needs: 'user',
    isProtected: true,
    result: json<Counts>(),
  }),
  connections: get('/kith/addons/:addon/connections', {
    title: "List an add-on's connections",
    needs: 'user',
    isProtected: true,
    result: json<ConnectionsResource>(),
  }),
  postgres: get('/kith/addons/:addon/postgres', {
    title: "Show a PostgreSQL add-on's version, size, connections and locks",
    needs: 'user',
    result: json<PostgresResource>(),
  }),
  outliers: get('/kith/addons/:addon/outliers', {
    title: "List a PostgreSQL add-on's costliest statements",
    needs: 'user',
    result: json<OutliersResource>(),
  }),
  resetOutliers: del('/kith/addons/:addon/outliers', {
    title: "Reset the statistics of a PostgreSQL add-on's statements",
    needs: 'user',
    result: json<OutliersResource>(),
  }),
  kill: post('/kith/addons/:addon/actions/kill', {
    title: "Cancel a connection's statement, or with force, close the connection",
    needs: 'user',
    status: 200,
    body: kill,
    result: json<EndedConnectionsResource>(),
  }),
  killAll: post('/kith/addons/:addon/actions/killall', {
    title: "Close all of an add-on's connections",
    needs: 'user',
    status: 200,
    result: json<EndedConnectionsResource>(),
  }),
  /** PostgreSQL also takes a script from `pg_restore --single-transaction`, which older servers can read. */
  replace: put('/kith/addons/:addon/data', {
    title: 'Empty an add-on and load a dump',
    needs: 'user',
    isProtected: true,
    result: json<AddonResource & Warned>(),
  }),
  restore: put('/kith/addons/:addon/dump', {
    title: "Replace an add-on's data with a dump",
    needs: 'user',
    isProtected: true,
    result: json<AddonResource & Warned>(),
  }),
};
