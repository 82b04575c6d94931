import { z } from 'zod';
import { del, get, json, patch, post } from '../endpoint.ts';
import { configKey, envValue, label } from '../fields.ts';
import type { AddonConfigResource, AddonResource, AttachmentResource } from '../addons/addon.ts';
import type { AddonServiceResource, PlanResource } from '../addons/addon-service.ts';
import type { ProviderTokenResource } from '../addons/provider.ts';

const name = label(100);
/** The Heroku CLI refers to a resource either by a string or by an object. */
export const named = z.union([name, z.object({ id: name.optional(), name: name.optional() })]);
export const attachmentName = z
  .string()
  .max(100)
  .transform((text) => text.toUpperCase().replaceAll('-', '_'));

const optionValue = z.union([envValue.max(10_000), z.number(), z.boolean()]).transform(String);

const create = z.object({
  plan: named,
  name: name.nullish(),
  attachment: z.object({ name: attachmentName.nullish() }).nullish(),
  config: z.record(label(100), optionValue).nullish(),
  confirm: name.nullish(),
});
const update = z.object({
  /** Heroku's Go client sends an empty plan with a new name. */
  plan: z.union([named, z.literal('').transform(() => null)]).nullish(),
  name: name.nullish(),
});
const destroy = z.object({ force: z.boolean().nullish() });
const resolve = z.object({ addon: name, addon_service: named.nullish(), app: name.nullish() });
const attach = z.object({
  addon: named,
  app: named,
  name: attachmentName.nullish(),
  namespace: name.nullish(),
  confirm: name.nullish(),
  force: z.boolean().nullish(),
});
const resolveAttachment = z.object({
  addon_attachment: name,
  addon_service: named.nullish(),
  app: name.nullish(),
});
const config = z.object({
  config: z.array(z.object({ name: configKey, value: envValue.nullable() })).max(100),
});

export const addonEndpoints = {
  all: get('/addons', {
    title: 'List add-ons of all apps',
    needs: 'user',
    result: json<readonly AddonResource[]>(),
  }),
  list: get('/apps/:app/addons', {
    title: 'List add-ons',
    needs: 'view',
    result: json<readonly AddonResource[]>(),
  }),
  create: post('/apps/:app/addons', {
    title: 'Create an add-on',
    needs: 'operate',
    body: create,
    mayBePending: true,
    result: json<AddonResource>(),
  }),
  info: get('/apps/:app/addons/:addon', {
    title: 'Show an add-on',
    needs: 'view',
    result: json<AddonResource>(),
  }),
  update: patch('/apps/:app/addons/:addon', {
    title: 'Change the plan or the name of an add-on',
    needs: 'operate',
    body: update,
    mayBePending: true,
    result: json<AddonResource>(),
  }),
  destroy: del('/apps/:app/addons/:addon', {
    title: 'Destroy an add-on',
    needs: 'operate',
    body: destroy,
    result: json<AddonResource>(),
  }),
  show: get('/addons/:addon', {
    title: 'Show an add-on by its name',
    needs: 'user',
    isForProviders: true,
    result: json<AddonResource>(),
  }),
  sso: get('/addons/:addon/sso', {
    title: "Get the single sign-on URL of an add-on's dashboard",
    needs: 'user',
    isProtected: true,
    result: json<{ readonly method: string; readonly action: string; readonly params: null }>(),
  }),
  resolve: post('/actions/addons/resolve', {
    title: 'Find add-ons by id, name, attachment, service or plan',
    needs: 'user',
    scope: 'read',
    body: resolve,
    status: 200,
    result: json<readonly AddonResource[]>(),
  }),
  config: get('/addons/:addon/config', {
    title: 'Show the config vars of an add-on',
    needs: 'user',
    isForProviders: true,
    isProtected: true,
    result: json<readonly AddonConfigResource[]>(),
  }),
  namespaceConfig: get('/addons/:addon/config/:namespace', {
    title: 'Show the config vars of an add-on namespace',
    needs: 'user',
    isForProviders: true,
    isProtected: true,
    result: json<readonly AddonConfigResource[]>(),
  }),
  setConfig: patch('/addons/:addon/config', {
    title: 'Change the config vars of an add-on (providers only)',
    needs: 'user',
    isForProviders: true,
    body: config,
    isProtected: true,
    result: json<readonly AddonConfigResource[]>(),
  }),
  provisioned: post('/addons/:addon/actions/provision', {
    title: 'Mark an add-on as provisioned (providers only)',
    needs: 'user',
    isForProviders: true,
    status: 200,
    result: json<AddonResource>(),
  }),
  deprovisioned: post('/addons/:addon/actions/deprovision', {
    title: 'Report that provisioning failed (providers only)',
    needs: 'user',
    isForProviders: true,
    status: 200,
    result: json<AddonResource>(),
  }),
};

export const attachmentEndpoints = {
  all: get('/addon-attachments', {
    title: 'List attachments of all apps',
    needs: 'user',
    result: json<readonly AttachmentResource[]>(),
  }),
  create: post('/addon-attachments', {
    title: 'Attach an add-on to an app',
    needs: 'user',
    body: attach,
    result: json<AttachmentResource>(),
  }),
  show: get('/addon-attachments/:attachment', {
    title: 'Show an attachment by its id',
    needs: 'user',
    result: json<AttachmentResource>(),
  }),
  destroy: del('/addon-attachments/:attachment', {
    title: 'Detach an add-on',
    needs: 'user',
    result: json<AttachmentResource>(),
  }),
  list: get('/apps/:app/addon-attachments', {
    title: 'List attachments',
    needs: 'view',
    result: json<readonly AttachmentResource[]>(),
  }),
  info: get('/apps/:app/addon-attachments/:attachment', {
    title: 'Show an attachment',
    needs: 'view',
    result: json<AttachmentResource>(),
  }),
  ofAddon: get('/addons/:addon/addon-attachments', {
    title: "List an add-on's attachments",
    needs: 'user',
    result: json<readonly AttachmentResource[]>(),
  }),
  resolve: post('/actions/addon-attachments/resolve', {
    title: 'Find attachments by id, name or add-on',
    needs: 'user',
    scope: 'read',
    body: resolveAttachment,
    status: 200,
    result: json<readonly AttachmentResource[]>(),
  }),
};

export const addonServiceEndpoints = {
  list: get('/addon-services', {
    title: 'List add-on services',
    needs: 'user',
    result: json<readonly AddonServiceResource[]>(),
  }),
  info: get('/addon-services/:service', {
    title: 'Show an add-on service',
    needs: 'user',
    result: json<AddonServiceResource>(),
  }),
  plans: get('/addon-services/:service/plans', {
    title: 'List plans of a service',
    needs: 'user',
    result: json<readonly PlanResource[]>(),
  }),
  plan: get('/addon-services/:service/plans/:plan', {
    title: 'Show a plan of a service',
    needs: 'user',
    result: json<PlanResource>(),
  }),
  /** The body is a form or JSON: `grant_type`, `code` or `refresh_token`, `client_secret`. */
  token: post('/oauth/token', {
    title: "Exchange an add-on's grant for tokens (providers only)",
    needs: 'nothing',
    status: 200,
    result: json<ProviderTokenResource>(),
  }),
};
