import { z } from 'zod';
import { QUANTITY_MAX } from '../../ledger/apps/placement-rules.ts';
import { privilege } from '../../ledger/containers/privileges.ts';
import { del, get, json, patch, post, put } from '../endpoint.ts';
import { dynoSize, envValue, label, processType } from '../fields.ts';
import type { BuildResource } from '../deploys/build.ts';
import type {
  ImageCheckResource,
  ImageLookupResource,
  ImageResource,
  RegistryAccessResource,
} from '../deploys/image.ts';

/** A shell command, or the words that replace the image's `CMD`. Null keeps `CMD`. */
const command = z
  .union([envValue.min(1), z.array(envValue)])
  .refine((value) => JSON.stringify(value).length <= 16_384, 'must not exceed 16,384 characters')
  .nullable();

/** An omitted setting keeps its value. */
const updates = z.object({
  /** Deploys each new image that the tag points to. */
  auto_update: z.boolean().optional(),
  /** Saves a restore point, or else runs the app's backup schedules, before every new image. */
  back_up_first: z.boolean().optional(),
  /** Saves a restore point before automatic updates. If omitted, `back_up_first: false` turns it off. */
  save_point: z.boolean().optional(),
});

const deploy = updates.extend({
  /** As for `docker pull`. */
  image: label(500),
  /** Defaults to the types of the previous deploy of the same repository, or else to one type. */
  process_types: z
    .record(processType, command)
    .refine((types) => Object.keys(types).length > 0, 'must have at least one process type')
    .optional(),
  /** The command of the default type, if `process_types` is absent. */
  command: command.optional(),
  /** Lets the dynos run as root. Only for admins, whose first deploy of an image to an app implies it. */
  root: z.boolean().optional(),
  /** Added to those of each process type. Only for admins. */
  privileges: z.array(privilege).max(200).optional(),
  /** The container's port, instead of one that the image exposes. */
  port: z.int().min(1).max(65_535).optional(),
  architecture: z.enum(['amd64', 'arm64']).optional(),
  /** Makes `architecture` only the first one that is pulled. */
  other_architectures: z.boolean().optional(),
  /** `size` and `quantity` apply to an app's first deploy only. */
  size: dynoSize.optional(),
  quantity: z.int().min(0).max(QUANTITY_MAX).optional(),
});

const registry = z
  .object({
    username: label(255)
      .regex(/^[^:]+$/, 'must not contain ":"')
      .nullish(),
    password: z.string().min(1).max(16_384).nullish(),
    /** The certificates of a private CA, as PEM. */
    ca: z.string().max(32_768).nullish(),
    plain_http: z.boolean().default(false),
  })
  .refine(
    ({ username, password }) => (username == null) === (password == null),
    'A login needs both a username and a password',
  );

export type ImageDeployBody = z.input<typeof deploy>;

export const imageEndpoints = {
  list: get('/kith/images', {
    title: 'List the apps that run images from registries',
    needs: 'user',
    result: json<readonly ImageResource[]>(),
  }),
  info: get('/kith/apps/:app/image', {
    title: 'Show the image that an app runs',
    needs: 'view',
    result: json<ImageResource>(),
  }),
  update: patch('/kith/apps/:app/image', {
    title: 'Change how an image is updated',
    needs: 'deploy',
    body: updates,
    result: json<ImageResource>(),
  }),
  /** Responds with a pending build. */
  deploy: post('/kith/apps/:app/image/deploys', {
    title: 'Pull and release an image',
    needs: 'deploy',
    body: deploy,
    result: json<BuildResource>(),
  }),
  check: get('/kith/apps/:app/image/latest', {
    title: "Check an image's tag for an update",
    needs: 'view',
    result: json<ImageCheckResource>(),
  }),
  lookUp: post('/kith/image-lookups', {
    title: 'Ask a registry for the architectures of an image',
    needs: 'user',
    body: deploy.pick({ image: true }),
    status: 200,
    result: json<ImageLookupResource>(),
  }),
};

/** How to reach external registries. A setting serves the user who made it, unless an admin shares it. */
export const registryAccessEndpoints = {
  list: get('/kith/registries', {
    title: 'List your registries and the shared ones',
    needs: 'user',
    result: json<readonly RegistryAccessResource[]>(),
  }),
  set: put('/kith/registries/:host', {
    title: 'Add a registry for your deploys',
    needs: 'user',
    body: registry,
    result: json<RegistryAccessResource>(),
  }),
  remove: del('/kith/registries/:host', {
    title: 'Remove one of your registries',
    needs: 'user',
    result: json<RegistryAccessResource>(),
  }),
  setShared: put('/kith/shared-registries/:host', {
    title: 'Add a registry for all users',
    needs: 'admin',
    body: registry,
    result: json<RegistryAccessResource>(),
  }),
  removeShared: del('/kith/shared-registries/:host', {
    title: 'Remove a shared registry',
    needs: 'admin',
    result: json<RegistryAccessResource>(),
  }),
};
