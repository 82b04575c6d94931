import { transferApp } from '../access/decide-collaborator.ts';
import { anywhere, atApp, type Area } from '../area.ts';
import { appBodies } from './app-bodies.ts';
import type { AppBody, AppCommand } from './app-types.ts';
import { createApp, finishCopy, setBuildpacks, setGiven, setLayout, updateApp } from './decide-app.ts';
import { restartFormation, scaleFormation, setAutosleep } from './decide-formation.ts';
import { appFolds } from './fold-app.ts';
import { holdStack, setFooting, setPin, setSingleton } from './decide-placement.ts';
import { destroyApp, destroyProject, purgeApps, recordEnds, restoreApps } from './trash/decide-trash.ts';

export const appArea: Area<AppBody, AppCommand> = {
  bodies: appBodies,
  folds: appFolds,
  commands: {
    'app.create': { home: ({ name, fallbackName }) => name ?? fallbackName, decide: createApp },
    'app.update': {
      home: ({ app, name }, view) => (name !== undefined && name !== view.apps.get(app)?.name ? name : app),
      decide: updateApp,
    },
    'app.copied': { home: atApp, decide: finishCopy },
    'app.given': { home: anywhere, decide: setGiven },
    'app.destroy': { home: atApp, decide: destroyApp },
    'project.destroy': { home: anywhere, decide: destroyProject },
    // Both take turns with the creation of an app of that name.
    'app.restore': { home: ({ apps }) => apps[0]?.name ?? null, decide: restoreApps },
    'app.purge': {
      home: ({ apps: [first] }, view) => (first && view.apps.get(first)?.name) ?? null,
      decide: purgeApps,
    },
    'app.end': { home: anywhere, decide: recordEnds },
    'app.transfer': { home: atApp, decide: transferApp },
    'formation.scale': { home: atApp, decide: scaleFormation },
    'formation.autosleep': { home: atApp, decide: setAutosleep },
    'formation.restart': { home: atApp, decide: restartFormation },
    'formation.singleton': { home: atApp, decide: setSingleton },
    'formation.pin': { home: atApp, decide: setPin },
    'stack.footing': { home: atApp, decide: setFooting },
    'stack.hold': { home: atApp, decide: holdStack },
    'layout.set': { home: atApp, decide: setLayout },
    'buildpacks.set': { home: atApp, decide: setBuildpacks },
  },
};
