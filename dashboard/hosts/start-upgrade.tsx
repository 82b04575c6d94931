import type { VNode } from 'preact';
import type { SignedPackage } from '../../src/api/hosts/package-signature.ts';
import type { PackageResource, UpgradeResource } from '../../src/api/hosts/upgrade.ts';
import { api, request } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { Changed } from '../parts/notice.tsx';

const SIGNATURE_BYTES_MAX = 4_000;
const SEND_MS_MAX = 2 * 3_600_000;
const SLOW = 'Sending and unpacking can take minutes.';

export function StartUpgrade({ upgrade: { key, hosts } }: { readonly upgrade: UpgradeResource }): VNode {
  const hasKey = key != null;
  const architectures = new Set(hosts.flatMap(({ arch }) => (arch === 'x64' ? 'amd64' : (arch ?? []))));
  const needed = [...architectures].join(' and for ');
  return (
    <DialogButton
      title="Upgrade the cluster"
      action={{ name: 'Upgrade', run: hasKey ? sendSigned : send, result: (sent) => <Sent {...sent} /> }}
    >
      <p>
        Hosts switch one at a time while apps keep serving. If the new agent does not come up, its host goes
        back and the upgrade stops.
      </p>
      {hasKey ? (
        <>
          <Field
            label="Packages"
            name="package"
            type="file"
            multiple
            hint={`Kith's .deb file for ${needed}. ${SLOW}`}
          />
          <Field
            label="Signatures"
            name="signature"
            type="file"
            multiple
            hint="The .sig file of each package."
          />
        </>
      ) : (
        <Field label="Package" name="package" type="file" hint={`Kith's .deb or .tgz file. ${SLOW}`} />
      )}
    </DialogButton>
  );
}

function Sent({ started, warnings }: PackageResource): VNode {
  const text = started
    ? 'The upgrade has started. It continues if you close this page.'
    : 'Nothing was changed.';
  return <Changed text={text} warnings={warnings} />;
}

async function send(form: FormData): Promise<PackageResource> {
  const file = form.get('package') as File;
  const path = `/kith/upgrade/packages/${file.name.endsWith('.deb') ? 'deb' : 'tgz'}` as const;
  return (await request('PUT', path, { file, timeoutMs: SEND_MS_MAX })).body;
}

async function sendSigned(form: FormData): Promise<PackageResource> {
  const pairs = pairFiles(form.getAll('package') as File[], form.getAll('signature') as File[]);
  const before = await api.get('/kith/upgrade');
  if (before.state === 'rolling')
    throw new InputError('An upgrade is already in progress', 'Wait until it has ended, or stop it');
  const packages: SignedPackage[] = [];
  for (const [file, signature] of pairs) {
    const { body } = await request('POST', '/kith/upgrade/bundles', { file, timeoutMs: SEND_MS_MAX });
    packages.push({ name: file.name, sha256: body.id, signature: await signature.text() });
  }
  const { id, warnings = [] } = await api.put(
    '/kith/upgrade/signed',
    { packages },
    { timeoutMs: SEND_MS_MAX },
  );
  if (id !== before.id) return { started: true, warnings };
  return { started: false, warnings: ['All hosts already run this version'] };
}

function pairFiles(files: readonly File[], signatures: readonly File[]): readonly (readonly [File, File])[] {
  const other = files.find(({ name }) => !name.endsWith('.deb'));
  if (other !== undefined)
    throw new InputError(
      `Expected a .deb file, got "${other.name}"`,
      'With a pinned key, the cluster takes only signed Debian packages',
    );
  if (files.length > 2)
    throw new InputError(`Expected one package per architecture, got ${files.length} files`);
  // A browser renames a file that it downloads twice, so a single pair may have any names.
  const isSingle = files.length === 1 && signatures.length === 1;
  return files.map((file) => {
    const signature = signatures.find(({ name }) => isSingle || name === `${file.name}.sig`);
    if (signature === undefined)
      throw new InputError(`"${file.name}" has no signature`, `Choose "${file.name}.sig" too`);
    if (signature.size > SIGNATURE_BYTES_MAX)
      throw new InputError(`"${signature.name}" is too large for a signature`);
    return [file, signature];
  });
}
