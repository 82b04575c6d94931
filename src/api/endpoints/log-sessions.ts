import { z } from 'zod';
import { get, json, post } from '../endpoint.ts';
import { flag, givenName, label } from '../fields.ts';
import type { LogSessionResource } from '../monitoring/log-session.ts';
import type { LogSearchResource } from '../monitoring/log-search.ts';

export const LOG_LINES_MAX = 1_500;

const create = z.object({
  lines: z.int().min(0).max(LOG_LINES_MAX).nullish(),
  tail: flag.nullish(),
  source: label(100).nullish(),
  dyno: label(200).nullish(),
  /** Heroku's newer forms of `dyno`. */
  dyno_name: givenName,
  type: givenName,
});

export const logSessionEndpoints = {
  create: post('/apps/:app/log-sessions', {
    title: 'Get a URL to read logs from',
    needs: 'view',
    scope: 'read',
    body: create,
    result: json<LogSessionResource>(),
  }),
  search: get('/kith/apps/:app/logs', {
    title: 'Search the log by time and text',
    needs: 'view',
    result: json<LogSearchResource>(),
  }),
  read: get('/log-sessions/:secret', {
    title: 'Read logs as server-sent events',
    needs: 'nothing',
    isStream: true,
  }),
};
