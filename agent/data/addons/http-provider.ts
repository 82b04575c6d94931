import { createHash } from 'node:crypto';
import { z } from 'zod';
import { readAtMost, send } from '../../../outside/send.ts';
import { PlatformError } from '../../../src/errors.ts';
import { configKey, envValue } from '../../../src/api/fields.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';
import { plainText } from '../../../src/lib/text/plain-text.ts';
import type {
  AddonProvider,
  Deprovision,
  PlanChange,
  PlanChangeReply,
  ProvisionReply,
  ProvisionRequest,
  SsoRequest,
} from '../../../src/interfaces/addon-provider.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import {
  PROVIDER_PASSWORD_KEY,
  PROVIDER_SALT_KEY,
  type ProviderManifest,
} from '../../../src/ledger/addons/provider-types.ts';

const ACCEPT = 'application/vnd.heroku-addons+json; version=3';
// The config in a response must fit into one ledger entry.
const REPLY_BYTES_MAX = 128 * 1024;
const MESSAGE_LENGTH_MAX = 2_000;
const ID_LENGTH_MAX = 1_000;

/** Converts values to strings, because providers send ports as numbers. */
const config = z.record(configKey, z.union([envValue, z.number(), z.boolean()]).transform(String));
const reply = z.object({
  id: z
    .union([z.string().max(ID_LENGTH_MAX), z.number()])
    .transform(String)
    .nullish(),
  config: config.nullish(),
  message: z
    .string()
    .transform((said) => plainText(said, MESSAGE_LENGTH_MAX))
    .nullish(),
  log_drain_url: z.string().max(2_000).nullish(),
});

/** A provider that speaks the Add-on Partner API v3 over HTTP. */
export class HttpProvider implements AddonProvider {
  readonly #id: string;
  readonly #manifest: ProviderManifest;
  /** Decrypts the secrets on each call, because the data key may arrive after the manifest. */
  readonly #keys: Pick<LocalPeer, 'open'>;

  constructor(id: string, manifest: ProviderManifest, keys: Pick<LocalPeer, 'open'>) {
    this.#id = id;
    this.#manifest = manifest;
    this.#keys = keys;
  }

  async provision(request: ProvisionRequest, signal: AbortSignal): Promise<ProvisionReply> {
    const { uuid, name, plan, region, callbackUrl, options, oauthGrant, logInputUrl, logDrainToken } =
      request;
    const { status, body } = await this.#ask('POST', '', signal, {
      uuid,
      name,
      plan,
      region,
      callback_url: callbackUrl,
      options,
      oauth_grant: {
        code: oauthGrant.code,
        type: 'authorization_code',
        expires_at: new Date(oauthGrant.expiresAt).toISOString(),
      },
      log_input_url: logInputUrl,
      log_drain_token: logDrainToken,
    });
    return {
      state: status === 202 ? 'provisioning' : 'provisioned',
      id: body.id ?? uuid,
      config: status === 202 ? {} : (body.config ?? {}),
      message: body.message ?? null,
      logDrainUrl: body.log_drain_url ?? null,
    };
  }

  async changePlan({ uuid, plan }: PlanChange, signal: AbortSignal): Promise<PlanChangeReply> {
    const { body } = await this.#ask('PUT', `/${uuid}`, signal, { plan });
    return { config: body.config ?? null, message: body.message ?? null };
  }

  async deprovision({ uuid }: Deprovision, signal: AbortSignal): Promise<void> {
    try {
      await this.#ask('DELETE', `/${uuid}`, signal);
    } catch (error) {
      if (!(error instanceof PlatformError) || error.code !== 'gone') throw error;
    }
  }

  /** Builds a link for the `GET` variant of single sign-on. The provider accepts its token for five minutes. */
  sso({ uuid, app, email, timestampSeconds }: SsoRequest): string | null {
    const { ssoUrl, ssoSalt } = this.#manifest;
    const salt = ssoUrl === null ? '' : this.#keys.open('cluster', PROVIDER_SALT_KEY, ssoSalt);
    // Without a salt, anyone could forge the token.
    if (ssoUrl === null || salt === '') return null;
    const token = createHash('sha1').update(`${uuid}:${salt}:${timestampSeconds}`).digest('hex');
    const url = new URL(ssoUrl);
    const fields = {
      resource_id: uuid,
      resource_token: token,
      id: uuid,
      token,
      timestamp: String(timestampSeconds),
      email,
      user_id: createHash('sha256').update(email).digest('hex').slice(0, 32),
      app,
      context_app: app,
      'nav-data': Buffer.from(JSON.stringify({ addon: uuid, appname: app })).toString('base64'),
    };
    for (const [name, value] of Object.entries(fields)) url.searchParams.set(name, value);
    return url.toString();
  }

  async #ask(
    method: string,
    path: string,
    signal: AbortSignal,
    body?: unknown,
  ): Promise<{ status: number; body: Partial<z.infer<typeof reply>> }> {
    const [id, { baseUrl }] = [this.#id, this.#manifest];
    const password = this.#keys.open('cluster', PROVIDER_PASSWORD_KEY, this.#manifest.password);
    const { status, body: stream } = await send(new URL(baseUrl.replace(/\/+$/, '') + path), {
      // Only admins register providers.
      rules: null,
      method,
      signal,
      headers: {
        accept: ACCEPT,
        authorization: `Basic ${Buffer.from(`${id}:${password}`).toString('base64')}`,
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      },
      body: JSON.stringify(body),
    }).catch((cause: unknown) => {
      throw new PlatformError('unavailable', `The provider "${id}" did not respond to a ${method} request`, {
        cause,
      });
    });
    const text = (await readAtMost(stream, REPLY_BYTES_MAX))?.toString();
    if (text === undefined)
      throw new PlatformError('unavailable', `The provider's response exceeded ${REPLY_BYTES_MAX} bytes`);
    if (status === 422) throw new PlatformError('invalid_params', refusalOf(text, id));
    if (method === 'DELETE' && (status === 404 || status === 410)) {
      throw new PlatformError('gone', `The provider "${id}" has no such add-on`);
    }
    if (status >= 300) {
      throw new PlatformError(
        'unavailable',
        `The provider "${id}" responded to ${method} with status ${status}`,
      );
    }
    return { status, body: method === 'DELETE' || status === 204 ? {} : this.#read(text) };
  }

  /**
   * Rejects config vars that the manifest does not declare, such as `PATH`. Only declared vars were reviewed by an
   * admin, and users are asked before those are overwritten.
   */
  #mustBeDeclared(names: readonly string[]): void {
    const wrong = names.find((name) => !this.#manifest.configVars.includes(name));
    if (wrong === undefined) return;
    throw new PlatformError(
      'unavailable',
      `The provider "${this.#id}" tried to set "${wrong}", which its manifest does not declare`,
      { hint: 'Add the name to `config_vars` in the manifest, then run `kith providers:add MANIFEST` again' },
    );
  }

  #read(text: string): z.infer<typeof reply> {
    const parsed = reply.safeParse(jsonOrNull(text));
    if (parsed.success) {
      this.#mustBeDeclared(Object.keys(parsed.data.config ?? {}));
      return parsed.data;
    }
    const at = parsed.error.issues[0]?.path.join('.') ?? '';
    throw new PlatformError(
      'unavailable',
      `The provider "${this.#id}" sent an invalid response${at === '' ? '' : ` (field "${at}")`}`,
    );
  }
}

function refusalOf(text: string, id: string): string {
  const parsed = z.object({ message: z.string().min(1) }).safeParse(jsonOrNull(text));
  const message = parsed.success
    ? parsed.data.message
    : `The provider "${id}" rejected the request without giving a reason.`;
  return plainText(message, MESSAGE_LENGTH_MAX);
}
