import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { appPath } from '../../../../src/deploys/setups/api-calls.ts';
import type { Secrets, Target } from '../../../../src/deploys/setups/setup-types.ts';
import type { Context } from '../../line/context.ts';
import type { World } from '../../line/world.ts';
import { followDeploy } from '../push/deploy-source.ts';

const SECRET_BYTES = 32;

export function targetOf(context: Context, app: string): Target {
  return {
    api: context.api,
    app,
    pause: () => sleep(context.world.pollMs),
    newSecret: () => randomBytes(SECRET_BYTES).toString('hex'),
    followBuild: (build) => followDeploy(context.forApp(app), appPath(app), build),
  };
}

/** From the variables that `backups:schedule` reads. */
export function backupSecrets({ env }: World): Secrets {
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: key, AWS_REGION: region } = env;
  return {
    passphrase: env['KITH_BACKUP_PASSPHRASE'],
    ...(id && key ? { bucket: { access_key_id: id, secret_access_key: key, region } } : {}),
  };
}
