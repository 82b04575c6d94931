import { z } from 'zod';
import { get, json, post } from '../endpoint.ts';
import { label } from '../fields.ts';
import type { ReleaseResource } from '../deploys/release.ts';
import type { SteadinessResource } from '../deploys/steadiness.ts';
import type { LastLinesResource } from '../deploys/verdict.ts';

/** Pass `release` for a rollback, or `slug` to release one of the app's slugs. */
const create = z.object({
  release: label(200).optional(),
  slug: label(200).optional(),
  description: label(1_000).optional(),
  /** Kith extension, with `slug`: the release runs even if its dynos fail. */
  force: z.boolean().optional(),
});

export const steadinessQuery = z.object({
  /** Any text that is the same for all requests of one wait. The agent then adds up what it sees. */
  wait: z.string().max(100).optional(),
  type: z.string().optional(),
  seconds: z.coerce.number().min(0).optional(),
});

export const releaseEndpoints = {
  list: get('/apps/:app/releases', {
    title: 'List releases',
    needs: 'view',
    result: json<readonly ReleaseResource[]>(),
  }),
  create: post('/apps/:app/releases', {
    title: 'Roll back, or release a slug',
    needs: 'deploy',
    body: create,
    result: json<ReleaseResource>(),
  }),
  info: get('/apps/:app/releases/:release', {
    title: 'Show a release',
    needs: 'view',
    result: json<ReleaseResource>(),
  }),
  lastLines: get('/kith/apps/:app/releases/:release/last-lines', {
    title: 'Show the last output of the dyno that made a release fail',
    needs: 'view',
    result: json<LastLinesResource>(),
  }),
  /** The query is `steadinessQuery`. */
  steadiness: get('/kith/apps/:app/releases/:release/steadiness', {
    title: "Show whether a release's dynos are up and stay up",
    needs: 'view',
    result: json<SteadinessResource>(),
  }),
  output: get('/apps/:app/releases/:release/output/:secret', {
    title: 'Stream the output of a release command',
    needs: 'nothing',
    isStream: true,
  }),
};
