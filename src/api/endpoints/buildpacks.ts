import { z } from 'zod';
import { get, patch, put } from '../endpoint.ts';
import { label } from '../fields.ts';
import { layoutFields } from '../../ledger/apps/layout.ts';

// The Heroku CLI omits the value if it cannot find the name in the registry.
const buildpack = z
  .string({ error: 'unknown buildpack name; use a URL for buildpacks that are not bundled with Kith' })
  .pipe(label(2_000));
const update = z.object({ updates: z.array(z.object({ buildpack })).max(50) });

export const buildpackEndpoints = {
  list: get('/apps/:app/buildpack-installations', { title: 'List the buildpacks of an app', needs: 'view' }),
  update: put('/apps/:app/buildpack-installations', {
    title: 'Set the buildpacks of an app',
    needs: 'deploy',
    body: update,
  }),
  layout: get('/kith/apps/:app/layout', {
    title: "Show where an app's files are in its repository",
    needs: 'view',
  }),
  /** Null resets a path or the context. */
  setLayout: patch('/kith/apps/:app/layout', {
    title: "Set where an app's files are in its repository",
    needs: 'deploy',
    body: layoutFields.partial(),
  }),
  registered: get('/buildpacks/:name', { title: 'Look up a buildpack by name', needs: 'nothing' }),
};
