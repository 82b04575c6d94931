import { z } from 'zod';
import type { AppResource } from '../app.ts';
import type { Warned } from '../data/volume.ts';
import type { ReleaseResource } from '../deploys/release.ts';
import { json, post } from '../endpoint.ts';
import { appName, label } from '../fields.ts';

/** All but `create` name the copy, and work only until it is finished. They also need the right to read their source. */
const STEP = { isProtected: true, status: 200 } as const;

/** The steps of `kith apps:copy` whose bytes should not pass through the client. The client does the rest. */
export const appCopyEndpoints = {
  /** Also needs the role `member`. Returns an earlier copy with this name, if the caller may manage it. */
  create: post('/kith/apps/:app/app-copies', {
    title: 'Create an empty app that is isolated from this one',
    needs: 'deploy',
    isProtected: true,
    body: z.object({ name: appName }),
    result: json<AppResource>(),
  }),
  release: post('/kith/apps/:app/copy/release', {
    ...STEP,
    title: "Release the original's code in its copy",
    needs: 'deploy',
    body: z.object({ release_command: z.boolean() }),
    result: json<ReleaseResource>(),
  }),
  volume: post('/kith/apps/:app/copy/volumes/:volume', {
    ...STEP,
    title: "Fill a copy's volume from the original's",
    needs: 'operate',
    body: z.object({ app: label(100), volume: label(100) }),
    result: json<Warned>(),
  }),
  addon: post('/kith/apps/:app/copy/addons/:addon', {
    ...STEP,
    title: "Fill a copy's add-on from the original's",
    needs: 'operate',
    /** The id of the original's add-on. */
    body: z.object({ addon: label(200) }),
    result: json<Warned>(),
  }),
  finish: post('/kith/apps/:app/copy/finish', {
    ...STEP,
    title: 'Mark a copy as finished, so that no repeat replaces its data',
    needs: 'operate',
    result: json<AppResource>(),
  }),
};
