import { z } from 'zod';
import { parseLogDrainUrl } from '../../lib/names/log-drain-url.ts';
import { explain, PlatformError } from '../../errors.ts';
import { del, get, json, post, put } from '../endpoint.ts';
import type { LogDrainResource } from '../monitoring/log-drain.ts';

/** Validation errors never quote the URL, because it may contain a password. */
const drainUrl = z.string().check((context) => {
  try {
    parseLogDrainUrl(context.value);
  } catch (error) {
    if (!(error instanceof PlatformError)) throw error;
    const message = explain(error);
    context.issues.push({ code: 'custom', message, input: '' });
  }
});
const create = z.object({ url: drainUrl });
const update = z.object({ url: drainUrl });

/** `:drain` is an id, a token or a URL. */
export const logDrainEndpoints = {
  list: get('/apps/:app/log-drains', {
    title: 'List log drains',
    needs: 'view',
    result: json<readonly LogDrainResource[]>(),
  }),
  create: post('/apps/:app/log-drains', {
    title: 'Add a log drain',
    needs: 'operate',
    body: create,
    result: json<LogDrainResource>(),
  }),
  info: get('/apps/:app/log-drains/:drain', {
    title: 'Show a log drain',
    needs: 'view',
    result: json<LogDrainResource>(),
  }),
  update: put('/apps/:app/log-drains/:drain', {
    title: "Change a log drain's URL",
    needs: 'operate',
    body: update,
    result: json<LogDrainResource>(),
  }),
  destroy: del('/apps/:app/log-drains/:drain', {
    title: 'Remove a log drain',
    needs: 'operate',
    result: json<LogDrainResource>(),
  }),
};
