import { anywhere, atApp, type Area } from '../area.ts';
import { setRegistry, setTrial, setUpdates } from './decide-images.ts';
import { foldRegistry, foldTrial, foldUpdates } from './fold-images.ts';
import { imageBodies } from './image-bodies.ts';
import { imageDuties } from './image-duties.ts';
import type { ImageBody, ImageCommand } from './image-types.ts';

export const imageArea: Area<ImageBody, ImageCommand> = {
  bodies: imageBodies,
  folds: { 'image.registry': foldRegistry, 'image.trial': foldTrial, 'image.updates': foldUpdates },
  commands: {
    'image.registry': { home: anywhere, decide: setRegistry },
    // A host must be able to record at once that the image has served. Only a rollback needs the app's turn.
    'image.trial': {
      home: (command) => (command.trial.state === 'undone' ? atApp(command) : anywhere()),
      decide: setTrial,
    },
    'image.updates': { home: anywhere, decide: setUpdates },
  },
  duties: imageDuties,
};
