import { z } from 'zod';
import { del, get, json, post, type Empty } from '../endpoint.ts';
import { configKey, dynoSize, envValue, processType } from '../fields.ts';
import type { DynoResource, UnplacedResource } from '../dynos/dyno.ts';
import type { DynoUsageResource } from '../dynos/dyno-usage.ts';
import type { CrashResource } from '../dynos/crash.ts';

const COMMAND_CHARS_MAX = 32_768;
export const PATH_CHARS_MAX = 4_096;
export const TTL_SECONDS_MAX = 24 * 3_600;

/** Variables from `--env`, and those that describe the client's terminal. */
const env = z.record(configKey, z.union([envValue, z.number()])).nullish();
/** A one-off dyno. */
export const dynoCreate = z.object({
  command: envValue.min(1).max(COMMAND_CHARS_MAX),
  attach: z.boolean().nullish(),
  env,
  size: dynoSize.nullish(),
  type: processType.nullish(),
  skip_entrypoint: z.boolean().nullish(),
  /** The command needs the client of this add-on's server, which the app may lack. */
  database_shell: z.object({ addon: z.string().max(100) }).nullish(),
  time_to_live: z.int().min(1).max(TTL_SECONDS_MAX).nullish(),
  force_no_tty: z.boolean().nullish(),
  separate_stderr: z.boolean().nullish(),
});
/** A command in a running dyno. */
export const dynoExec = z.object({
  command: envValue.min(1).max(COMMAND_CHARS_MAX),
  env,
  force_no_tty: z.boolean().nullish(),
  separate_stderr: z.boolean().nullish(),
});
/** The query parameters of `copy`. */
export const copyQuery = z.object({ path: envValue.min(1).max(PATH_CHARS_MAX) });

export const dynoEndpoints = {
  list: get('/apps/:app/dynos', {
    title: 'List dynos',
    needs: 'view',
    result: json<readonly DynoResource[]>(),
  }),
  // Protected, because the command can read the dyno's config vars.
  create: post('/apps/:app/dynos', {
    title: 'Run a one-off dyno',
    needs: 'operate',
    body: dynoCreate,
    isProtected: true,
    result: json<DynoResource>(),
  }),
  info: get('/apps/:app/dynos/:dyno', { title: 'Show a dyno', needs: 'view', result: json<DynoResource>() }),
  exec: post('/apps/:app/dynos/:dyno', {
    title: 'Run a command inside a running dyno',
    needs: 'operate',
    isProtected: true,
    body: dynoExec,
    result: json<DynoResource>(),
  }),
  copy: get('/kith/apps/:app/dynos/:dyno/copy', {
    title: 'Copy files out of a running dyno',
    needs: 'operate',
    isStream: true,
    isProtected: true,
  }),
  restartAll: del('/apps/:app/dynos', {
    title: 'Restart all dynos',
    needs: 'operate',
    status: 202,
    result: json<Empty>(),
  }),
  restart: del('/apps/:app/dynos/:dyno', {
    title: 'Restart a dyno',
    needs: 'operate',
    status: 202,
    result: json<Empty>(),
  }),
  restartType: del('/apps/:app/formations/:type', {
    title: 'Restart the dynos of a process type',
    needs: 'operate',
    status: 202,
    result: json<Empty>(),
  }),
  stop: post('/apps/:app/dynos/:dyno/actions/stop', {
    title: 'Stop a dyno',
    needs: 'operate',
    status: 202,
    result: json<Empty>(),
  }),
  stopType: post('/apps/:app/formations/:type/actions/stop', {
    title: 'Stop the dynos of a process type',
    needs: 'operate',
    status: 202,
    result: json<Empty>(),
  }),
  usage: get('/kith/apps/:app/usage', {
    title: 'Show the current resource usage of dynos',
    needs: 'view',
    result: json<readonly DynoUsageResource[]>(),
  }),
  crashes: get('/kith/apps/:app/crashes', {
    title: 'List the crashes of the last 24 hours, latest first',
    needs: 'view',
    result: json<readonly CrashResource[]>(),
  }),
  unplaced: get('/kith/apps/:app/unplaced', {
    title: 'List dynos that no peer can run, and why',
    needs: 'view',
    result: json<readonly UnplacedResource[]>(),
  }),
};
