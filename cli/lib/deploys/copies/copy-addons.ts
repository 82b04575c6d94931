import type { AttachmentResource } from '../../../../src/api/addons/addon.ts';
import type { AddonWish } from '../../../../src/deploys/builds/app-json.ts';
import { mainAttachment } from '../../../../src/deploys/setups/read-kith.ts';
import { serverKind } from '../../../../src/lib/databases/engines.ts';
import type { Client } from '../../api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import { addonReplacements } from './copied-vars.ts';
import type { Pair } from './read-original.ts';

type Use = { readonly pair: Pair; readonly attachment: AttachmentResource; readonly name: string };

/** An add-on of the original. The copy gets one for it, even if another app owns it. */
export type CopiedAddon = {
  readonly id: string;
  /** Its copy belongs to this app, under this name. */
  readonly owner: Use;
  readonly uses: readonly Use[];
  readonly wish: AddonWish;
  /** Kith can dump and load it. */
  readonly isBuiltIn: boolean;
};

export async function readAddons(api: Client, pairs: readonly Pair[]): Promise<readonly CopiedAddon[]> {
  const all = pairs.flatMap((pair) =>
    pair.attachments.map((attachment) => ({ pair, attachment, name: attachment.name })),
  );
  const found: CopiedAddon[] = [];
  for (const [id, uses] of Map.groupBy(all, ({ attachment }) => attachment.addon.id)) {
    const own = uses.filter(({ pair, attachment }) => attachment.addon.app.id === pair.original.id);
    const owner = mainAttachment(own) ?? mainAttachment(uses);
    if (owner === undefined) continue;
    const { plan, addon_service: service } = await api.get(`/addons/${id}`);
    const wish = { plan: plan.name, as: owner.name, options: {} };
    found.push({ id, owner, uses, wish, isBuiltIn: serverKind(service.name) !== null });
  }
  return found;
}

/** The id of the add-on's copy. */
export async function copyOfAddon(api: Client, { owner, wish }: CopiedAddon): Promise<string> {
  const attachments = await api.get(`/apps/${owner.pair.name}/addon-attachments`);
  const made = attachments.find(({ name }) => name === owner.name);
  if (made !== undefined) return made.addon.id;
  throw new CliError(`"${owner.pair.name}" lacks its add-on ${wish.plan}`, {
    hint: `See \`kith addons -a ${owner.pair.name}\`, then repeat the command`,
  });
}

/** Gives the copies of the add-ons their further names. Returns the texts that lead to them instead of the original's. */
export async function attachCopies(
  api: Client,
  addons: readonly CopiedAddon[],
): Promise<readonly (readonly [string, string])[]> {
  const replacements: (readonly [string, string])[] = [];
  for (const copied of addons) {
    const addon = await copyOfAddon(api, copied);
    for (const { pair, attachment, name } of copied.uses) {
      const present = await api.get(`/apps/${pair.name}/addon-attachments`);
      if (present.every((each) => each.name !== name))
        await api.post('/addon-attachments', { addon, app: pair.name, name });
      const config = await api.get(`/apps/${pair.name}/config-vars`);
      for (const key of attachment.config_vars)
        replacements.push(...addonReplacements(pair.config[key] ?? '', config[key] ?? ''));
    }
  }
  return replacements.filter(([, after]) => after !== '');
}
