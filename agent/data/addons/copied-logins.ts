import { serverKind } from '../../../src/lib/databases/engines.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Addon, SealedConfig } from '../../../src/ledger/addons/addon-types.ts';
import { attachedHere, attachmentVars, varsOf } from '../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { databaseCheck } from '../../../src/ledger/thefts/password-duties.ts';

/**
 * New values for the app's own config vars that repeat an exposed login of a database, as those of an import can.
 * Nobody has asked for that rotation, so nobody is ready to update them. Call it while the app has the old URL.
 */
export function copiedLogins(localPeer: LocalPeer, addon: Addon, app: App): SealedConfig {
  const view = localPeer.view();
  const [own] = varsOf(addon, attachedHere(app, addon.id));
  const old = own && app.config.get(own.name)?.value;
  if (serverKind(addon.service) === null || own?.value == null || !old || databaseCheck(view, addon) === null)
    return {};
  const from = URL.parse(localPeer.open(app.id, own.name, old));
  const to = URL.parse(localPeer.open(addon.id, own.key, own.value));
  if (!from?.username || !from.password || to?.host !== from.host || to.password === from.password) return {};
  const attached = attachmentVars(view, app);
  const changes = [...app.config].flatMap(([key, { value }]) => {
    if (value === null || attached.has(key)) return [];
    const text = localPeer.open(app.id, key, value);
    // Any other text may hold further secrets, and must stay on the owner's list.
    const isCopy =
      text === from.username ||
      text === from.password ||
      (/^[\w+:]+:\/\/\S+$/.test(text) && text.includes(from.password));
    if (!isCopy) return [];
    // A Redis password contains its user's name.
    const renewed = text.replaceAll(from.password, to.password).replaceAll(from.username, to.username);
    return [[key, localPeer.seal(app.id, key, renewed)] as const];
  });
  return Object.fromEntries(changes);
}

/** New values for a restored app's config vars that repeat the URL of its destroyed database, or parts of it. */
export function copiedUrls(localPeer: LocalPeer, heir: Addon, app: App): SealedConfig {
  const [own] = varsOf(heir, attachedHere(app, heir.id));
  const old = own && app.config.get(own.name)?.value;
  if (own?.value == null || !old) return {};
  const from = URL.parse(localPeer.open(app.id, own.name, old));
  const to = URL.parse(localPeer.open(heir.id, own.key, own.value));
  if (!from?.username || !from.password || to === null) return {};
  // Longer parts come first, because they contain the later ones. A Redis database's number alone could be anything.
  const partsOf = ({ username, password, host, pathname }: URL): readonly string[] => [
    `${password}@${host}${pathname}`,
    `${password}@${host}`,
    password,
    username,
    /^\/?\d*$/.test(pathname) ? username : pathname.slice(1),
  ];
  const next = partsOf(to);
  const changes = [...app.config].flatMap(([key, { value }]) => {
    if (value === null) return [];
    const text = localPeer.open(app.id, key, value);
    const renewed = partsOf(from).reduce((all, part, at) => all.replaceAll(part, next[at] ?? part), text);
    return renewed === text ? [] : [[key, localPeer.seal(app.id, key, renewed)] as const];
  });
  return Object.fromEntries(changes);
}
