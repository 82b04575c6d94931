import { anywhere, atApp, type AppFold, type Area, type ClusterFold } from '../area.ts';
import { addonBodies } from './addon-bodies.ts';
import type { AddonBody, AddonCommand } from './addon-types.ts';
import { addonDuties } from './addon-work.ts';
import {
  answerPlan,
  changePlan,
  configureAddon,
  createAddon,
  destroyAddon,
  renameAddon,
  settleAddon,
} from './decide-addon.ts';
import { addAttachment, removeAttachment, syncAttachments } from './decide-attachment.ts';
import { discardDump, storeDump, storeReplaced } from './decide-dump.ts';
import { removeProvider, setProvider } from './decide-provider.ts';
import { advanceRotation, askRotation } from './decide-rotation.ts';
import { applyAddon } from './fold-addon.ts';
import { applyProvider } from './fold-providers.ts';
import { providerBodies } from './provider-bodies.ts';
import type { ProviderBody, ProviderCommand } from './provider-types.ts';
import { passwordDuties } from '../thefts/password-duties.ts';

const foldAddon: AppFold<AddonBody> = (app, op, body) =>
  app.change('addons', body.addon, (addon) => applyAddon(addon, op, body));

const foldNamed: AppFold<AddonBody> = (app, op, body) => {
  app.hasNewAddonNames = true;
  foldAddon(app, op, body);
};

const foldProvider: ClusterFold<ProviderBody> = (state, op, body) => ({
  providers: applyProvider(state.providers, op, body),
});

const atProvider = ({ provider }: { readonly provider: string }): string => provider;

export const addonArea: Area<AddonBody | ProviderBody, AddonCommand | ProviderCommand> = {
  bodies: { ...addonBodies, ...providerBodies },
  folds: {
    'addon.create': foldNamed,
    'addon.settle': foldNamed,
    'addon.rename': foldNamed,
    'addon.config': foldAddon,
    'addon.rotate': foldAddon,
    'addon.plan': foldAddon,
    'addon.answer': foldAddon,
    'addon.destroy': foldAddon,
    'addon.dump': foldAddon,
    'provider.set': foldProvider,
    'provider.remove': foldProvider,
  },
  commands: {
    'addon.create': { home: atApp, decide: createAddon },
    'addon.settle': { home: atApp, decide: settleAddon },
    'addon.config': { home: atApp, decide: configureAddon },
    'addon.rename': { home: atApp, decide: renameAddon },
    'addon.plan': { home: atApp, decide: changePlan },
    'addon.answer': { home: atApp, decide: answerPlan },
    'addon.rotate': { home: atApp, decide: askRotation },
    'addon.rotated': { home: atApp, decide: advanceRotation },
    'addon.destroy': { home: atApp, decide: destroyAddon },
    // Concurrent writes are harmless here.
    'addon.dump': { home: anywhere, decide: storeDump },
    'addon.replace': { home: anywhere, decide: storeReplaced },
    'addon.discard': { home: anywhere, decide: discardDump },
    'attachment.add': { home: atApp, decide: addAttachment },
    'attachment.remove': { home: atApp, decide: removeAttachment },
    'attachment.sync': { home: atApp, decide: syncAttachments },
    'provider.set': { home: atProvider, decide: setProvider },
    'provider.remove': { home: atProvider, decide: removeProvider },
  },
  duties: (view) => [...addonDuties(view), ...passwordDuties(view)],
};
