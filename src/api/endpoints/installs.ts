import { z } from 'zod';
import { del, get, json, post } from '../endpoint.ts';
import { appName, label } from '../fields.ts';
import type { CatalogueEntryResource, InstallResource } from '../install.ts';
import { connect } from './repositories.ts';
import { PROJECT_ACTIONS } from '../projects/project.ts';

/** The text of an `.env` file. */
const variables = z.string().optional();
/** The last segment of a URL that this peer has returned from `POST /sources`. */
const upload = z.string().regex(/^[\w-]{1,100}$/, 'must be the last segment of a source URL');
/** The host for new volumes and devices. */
const peer = label(200).optional();
const revision = z.string().regex(/^\w{1,100}$/, 'must be the id of a revision');

const source = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('catalogue'),
    entry: label(100),
    answers: z.record(label(100), label(1_000)).optional(),
    /** An empty text stands for the app's best address. */
    url: label(300).or(z.literal('')).optional(),
    mirror: label(300).optional(),
    peer,
    backups: z.boolean().optional(),
    live_copies: z.boolean().optional(),
  }),
  z.object({ type: z.literal('compose'), file: z.string().min(1), variables, peer }),
  z.object({ type: z.literal('compose_folder'), upload, variables, peer }),
  z.object({
    type: z.literal('project'),
    /** The id or name of the project, if that differs from the install's name. */
    project: z
      .string()
      .regex(/^[\w-]{1,200}$/, 'must be the name of a project')
      .optional(),
    action: z.enum(PROJECT_ACTIONS),
    /** The revision to start from. By default, the latest. */
    revision: revision.optional(),
    /** The revision that must still be the latest. */
    base: revision.nullable().optional(),
    /** Saves a restore point before an image is replaced. On by default. */
    backup: z.boolean().optional(),
    /** New texts of kept files, by path. */
    files: z.record(z.string(), z.string()).optional(),
    variables,
    /** Variables with their exact values. Those that are not named keep theirs. */
    values: z.record(label(200), z.string()).optional(),
  }),
  /** `from` is an app or a project. The install's name is that of the copy. */
  z.object({ type: z.literal('copy'), from: label(200), with_data: z.boolean().optional() }),
  z.object({ type: z.literal('folder'), upload, variables }),
  /** For these two, the install's name is that of an app, which stands for its whole project. */
  z.object({ type: z.literal('update'), backup: z.boolean().optional() }),
  z.object({
    type: z.literal('go_back'),
    backup: z.boolean().optional(),
    point: z.string().regex(/^\w{1,100}$/, 'must be the id of a restore point'),
  }),
  z.object({
    type: z.literal('image'),
    image: label(500),
    port: z.int().min(1).max(65_535).optional(),
    variables,
  }),
  connect.extend({ type: z.literal('git'), folder: label(500).optional(), variables }),
]);

const create = z.object({
  name: appName,
  source,
  /** Allows changes to an app or project that already has this name. */
  update: z.boolean().optional(),
  /** With `update`: also pulls newer images, and saves a restore point before any change. */
  pull: z.boolean().optional(),
  /** Keeps a project's missing variables, and asks before erasing a secret. On by default for projects made since 0.4.0. */
  guard_secrets: z.boolean().optional(),
  /** For nightly backups, and for the programs of the catalogue. */
  time_zone: z
    .string()
    .regex(/^\w[\w/+-]{0,63}$/, 'must be a time zone like "Europe/Paris"')
    .optional(),
});

export type InstallBody = z.infer<typeof create>;
export type InstallSource = InstallBody['source'];

const OWN = { needs: 'member', isProtected: true, result: json<InstallResource>() } as const;

export const installEndpoints = {
  catalogue: get('/kith/catalogue', {
    title: 'List the programs in the catalogue',
    needs: 'user',
    result: json<readonly CatalogueEntryResource[]>(),
  }),
  list: get('/kith/installs', {
    ...OWN,
    title: 'List your installs on this peer',
    result: json<readonly InstallResource[]>(),
  }),
  create: post('/kith/installs', {
    ...OWN,
    title: 'Create apps from the catalogue, an image, a repository, a Compose file or a folder',
    status: 202,
    body: create,
  }),
  info: get('/kith/installs/:install', { ...OWN, title: 'Show the progress of an install' }),
  answer: post('/kith/installs/:install/answer', {
    ...OWN,
    title: 'Answer the question of an install',
    status: 200,
    body: z.object({ yes: z.boolean() }),
  }),
  stop: del('/kith/installs/:install', { ...OWN, title: 'Stop an install, and keep what it has created' }),
};
