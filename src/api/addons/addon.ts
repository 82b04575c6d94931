import { describeSharedPlan } from '../../data/databases/redis/describe-plan.ts';
import type { Addon, AddonState, Attachment } from '../../ledger/addons/addon-types.ts';
import { attachedHere, findAddonById, varsOf } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import type { AddonService } from '../../interfaces/addon-provider.ts';
import { planResource, priceOf, serviceResource } from './addon-service.ts';
import type { AddonServiceRef, AddonServiceResource, PlanResource, PriceResource } from './addon-service.ts';
import { appRef, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type AddonResource = {
  readonly id: string;
  readonly name: string;
  readonly app: AppRef;
  readonly addon_service: AddonServiceRef | AddonServiceResource;
  readonly plan: PlanResource;
  readonly state: AddonState;
  readonly config_vars: readonly string[];
  readonly billed_price: PriceResource;
  readonly billing_entity: { readonly id: string; readonly name: string; readonly type: 'app' };
  readonly provider_id: string | null;
  /** The provider's message to the user. */
  readonly provision_message: string | null;
  readonly web_url: string | null;
  /** Where the provider can post log lines. Shown only to the provider. */
  readonly log_input_url?: string;
  readonly actions: readonly never[];
  readonly created_at: string;
  readonly updated_at: string;
};

export type AttachmentResource = {
  readonly id: string;
  readonly name: string;
  // Stored for Heroku's clients. It has no effect.
  readonly namespace: string | null;
  readonly addon: { readonly id: string; readonly name: string; readonly app: AppRef };
  readonly app: AppRef;
  readonly config_vars: readonly string[];
  readonly web_url: string | null;
  readonly log_input_url: null;
  readonly created_at: string;
  readonly updated_at: string;
};

export type AddonConfigResource = { readonly name: string; readonly value: string };

/** A placeholder for a plan or service that was removed, because clients expect every add-on to have one. */
const NO_PLAN = { humanName: 'No longer offered', description: '', cents: 0 };

/** @param webUrl the add-on's dashboard, if it has one */
export function addonResource(
  view: View,
  services: readonly AddonService[],
  addon: Addon,
  webUrl: string | null,
): AddonResource {
  const app = view.apps.get(addon.app);
  const owner = app === undefined ? { id: addon.app, name: '' } : appRef(app);
  const service = services.find(({ id }) => id === addon.service) ?? goneService(addon);
  const plan = service.plans.find(({ name }) => name === addon.plan) ?? { ...NO_PLAN, name: addon.plan };
  const own = app === undefined ? [] : attachedHere(app, addon.id);
  const isReady = addon.state === 'provisioned';
  return {
    id: addon.id,
    name: addon.name,
    app: owner,
    addon_service: serviceResource(service),
    plan: {
      ...planResource(service, plan),
      description: describeSharedPlan(view, addon) ?? plan.description,
    },
    state: addon.state,
    config_vars: isReady ? varNames(addon, own.length > 0 ? own : [addon.attachment]) : [],
    billed_price: priceOf(plan.cents),
    billing_entity: { ...owner, type: 'app' },
    provider_id: addon.providerId,
    provision_message: addon.message,
    web_url: webUrl,
    actions: [],
    created_at: isoTime(addon.createdAt),
    updated_at: isoTime(addon.updatedAt),
  };
}

function varNames(addon: Addon, attachments: Parameters<typeof varsOf>[1]): readonly string[] {
  return varsOf(addon, attachments).flatMap(({ name, value }) => (value === null ? [] : [name]));
}

function goneService({ service, prefix }: Addon): AddonService {
  return { id: service, name: service, prefix, configVars: [], plans: [], isBuiltIn: false };
}

export function attachmentResource(
  view: View,
  app: App,
  attachment: Attachment,
  webUrl: string | null,
): AttachmentResource {
  const addon = findAddonById(view, attachment.addon);
  const owner = addon === null ? undefined : view.apps.get(addon.app);
  const said = app.releases.get(attachment.by);
  const time = isoTime(said?.createdAt ?? 0);
  return {
    id: attachment.id,
    name: attachment.name,
    namespace: attachment.namespace,
    addon: { id: attachment.addon, name: addon?.name ?? '', app: appRef(owner ?? app) },
    app: appRef(app),
    config_vars: addon === null ? [] : varNames(addon, [attachment]),
    web_url: webUrl,
    log_input_url: null,
    created_at: time,
    updated_at: time,
  };
}

/** The add-ons that an app owns, except deprovisioned ones, sorted by name. */
export function addonsOf(app: App): readonly Addon[] {
  return [...app.addons.values()].filter(({ state }) => state !== 'deprovisioned').sort(byName);
}

export function attachmentsIn(app: App): readonly Attachment[] {
  return [...app.attachments.values()].sort(byName);
}

const byName = (a: { name: string; id: string }, b: { name: string; id: string }): number =>
  a.name < b.name ? -1 : a.name > b.name ? 1 : a.id < b.id ? -1 : 1;
