import { z } from 'zod';
import { parseLogDrainUrl } from '../../names/log-drain-url.ts';
import { PlatformError } from '../../errors.ts';
import { del, get, post, put } from '../endpoint.ts';

/** Validation errors never quote the URL, because it may contain a password. */
const drainUrl = z.string().check((context) => {
  try {
    parseLogDrainUrl(context.value);
  } catch (error) {
    if (!(error instanceof PlatformError)) throw error;
    const message = `${error.message}. ${error.hint ?? ''}`;
    context.issues.push({ code: 'custom', message, input: '' });
  }
});
const create = z.object({ url: drainUrl });
const update = z.object({ url: drainUrl });

/** `:drain` is an id, a token or a URL. */
export const logDrainEndpoints = {
  list: get('/apps/:app/log-drains', { title: 'List log drains', needs: 'view' }),
  create: post('/apps/:app/log-drains', {
    title: 'Add a log drain',
    needs: 'operate',
    body: create,
  }),
  info: get('/apps/:app/log-drains/:drain', { title: 'Show a log drain', needs: 'view' }),
  update: put('/apps/:app/log-drains/:drain', {
    title: "Change a log drain's URL",
    needs: 'operate',
    body: update,
  }),
  destroy: del('/apps/:app/log-drains/:drain', {
    title: 'Remove a log drain',
    needs: 'operate',
  }),
};
