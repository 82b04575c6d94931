import { uuidOf } from '../../src/lib/names/uuids.ts';
import type { DeviceRoot } from './trust-page.ts';

/**
 * A configuration profile that holds only the root. Its identifier depends only on the domain or cluster, so installing the profile
 * of a new root removes the old one.
 */
export function appleProfile({ cert: root, domain }: DeviceRoot, cluster: string): string {
  const identifier = `${domain?.split('.').toReversed().join('.') ?? `local.${uuidOf('profile', cluster)}`}.kith`;
  const payload = (type: string, id: string): string => `<key>PayloadType</key><string>${type}</string>
<key>PayloadVersion</key><integer>1</integer>
<key>PayloadIdentifier</key><string>${id}</string>
<key>PayloadUUID</key><string>${uuidOf(type, root.fingerprint256)}</string>
<key>PayloadDisplayName</key><string>Kith ${domain ?? 'local root'}</string>`;
  return `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0"><dict>
${payload('Configuration', identifier)}
<key>PayloadDescription</key><string>Lets this device open sites under ${domain ?? '.local'} without a warning.</string>
<key>PayloadContent</key><array><dict>
${payload('com.apple.security.root', `${identifier}.root`)}
<key>PayloadCertificateFileName</key><string>kith.crt</string>
<key>PayloadContent</key><data>${root.raw.toString('base64')}</data>
</dict></array>
</dict></plist>
`;
}
