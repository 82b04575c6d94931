import { parseLogDrainUrl } from '../../../src/lib/names/log-drain-url.ts';
import { PlatformError } from '../../../src/errors.ts';
import type {
  AddonService,
  BuiltInProvider,
  ProvisionRequest,
} from '../../../src/interfaces/addon-provider.ts';

const ID = 'kith-drain';

const SERVICE: AddonService = {
  id: ID,
  name: 'Kith Drain',
  prefix: 'KITH_DRAIN',
  configVars: [],
  plans: [
    {
      name: 'url',
      humanName: 'URL',
      description: "Sends the app's logs to the syslog or HTTPS receiver given by --url",
      cents: 0,
    },
  ],
  isBuiltIn: true,
};

/**
 * An add-on that only adds a log drain: `addons:create kith-drain -- --url syslog+tls://HOST:PORT`. All of its state is
 * in the ledger, so there is no external resource to create or remove.
 */
export const DRAIN_PROVIDER: BuiltInProvider = {
  service: SERVICE,
  settingHints: {},

  async provision({ uuid, options }) {
    const logDrainUrl = urlOf(options);
    return { state: 'provisioned', id: uuid, config: {}, message: null, logDrainUrl };
  },
  async changePlan() {
    return { config: null, message: null };
  },
  async deprovision() {},
};

/** @throws PlatformError `invalid_params` */
function urlOf({ url }: ProvisionRequest['options']): string {
  if (url === undefined) {
    throw new PlatformError('invalid_params', 'Cannot create the log drain: the option "url" is required', {
      hint: 'Try `kith addons:create kith-drain -a APP -- --url syslog+tls://HOST:PORT`',
    });
  }
  parseLogDrainUrl(url);
  return url;
}
