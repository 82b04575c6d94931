import { atApp, type Area } from '../area.ts';
import { closeInternalPort, openInternalPort } from './decide-port.ts';
import { applyInternalPort } from './fold-port.ts';
import { internalPortBodies } from './port-bodies.ts';
import type { InternalPortBody, InternalPortCommand } from './port-types.ts';

export const internalPortArea: Area<InternalPortBody, InternalPortCommand> = {
  bodies: internalPortBodies,
  folds: {
    'port.set': (app, op, body) => {
      app.change('ports', body.type, (port) => applyInternalPort(port, op, body));
      app.hasNewPorts = true;
    },
  },
  commands: {
    // Port numbers are unique across all apps, so these commands share one home peer.
    'port.open': { home: () => 'the ports', decide: openInternalPort },
    'port.close': { home: atApp, decide: closeInternalPort },
  },
};
