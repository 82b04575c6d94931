import { createHash, type X509Certificate } from 'node:crypto';

const STYLE = `
:root { color-scheme: light dark; font: 1.05rem/1.5 system-ui, sans-serif }
main { max-width: 40rem; margin: auto; padding: 0 .75rem 2rem; overflow-wrap: anywhere }
h1 { line-height: 1.2 }
details { border: 1px solid #8888; border-radius: .5rem; margin: .5rem 0; padding: 0 1rem }
summary { cursor: pointer; font-weight: 600; padding: .7rem 0 }
ol { margin-top: 0; padding-left: 1.25rem }
pre { background: #8882; border-radius: .5rem; padding: .75rem; white-space: pre-wrap }
`;

export const TRUST_PAGE_POLICY = `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; frame-ancestors 'none'`;

const DOWNLOAD = '<a href="/trust/kith.crt" download>Download the certificate</a>.';
const COMPARE = 'Compare the fingerprint: <pre>openssl x509 -in kith.crt -noout -fingerprint -sha256</pre>';

const STEPS: Readonly<Record<string, readonly string[]>> = {
  'iPhone and iPad': [
    'In Safari, <a href="/trust/kith.mobileconfig">download the profile</a> and tap Allow.',
    'Open Settings › General › VPN &amp; Device Management, and tap the Kith profile. It is shown as not signed.',
    'Under More Details, check that it holds one certificate and compare the fingerprint. Tap Install.',
    'Open Settings › General › About › Certificate Trust Settings, and <strong>turn on Kith</strong>.',
  ],
  Android: [
    DOWNLOAD,
    'In Settings, search for “CA certificate”. It is usually under Security &amp; privacy › More security &amp; privacy › Encryption &amp; credentials › Install a certificate.',
    'Tap Install anyway, and choose kith.crt.',
    'Compare the fingerprint under Trusted credentials › User. Chrome now trusts the sites, but many other apps do not.',
  ],
  Mac: [
    DOWNLOAD,
    'Open the file to add it to the login keychain in Keychain Access.',
    'Double-click the Kith certificate, and compare the fingerprint.',
    'Under Trust, set Secure Sockets Layer (SSL) to Always Trust.',
  ],
  Windows: [
    DOWNLOAD,
    'Open the file. Under Details, compare the thumbprint with the SHA-1 fingerprint.',
    'Choose Install Certificate, and place it in Trusted Root Certification Authorities.',
  ],
  Linux: [
    DOWNLOAD,
    COMPARE,
    'On Debian or Ubuntu: <pre>sudo cp kith.crt /usr/local/share/ca-certificates/\nsudo update-ca-certificates</pre>On Fedora or Arch: <pre>sudo trust anchor kith.crt</pre>',
    'In Chrome or Chromium, also import it as a trusted certificate at <code>chrome://certificate-manager</code>.',
  ],
  'Firefox, if it still warns': [
    DOWNLOAD,
    'Open Settings › Privacy &amp; Security › View Certificates › Authorities › Import.',
    'Choose kith.crt, and trust it to identify websites.',
  ],
};

/**
 * Explains how to install the root. The page needs no token, because it is for everyone in the household.
 * @param domain needs no escaping: the ledger accepts only letters, digits, dashes and dots
 */
export function trustPage(root: X509Certificate, domain: string, apiPort = 5001): string {
  const devices = Object.entries(STEPS).map(
    ([device, steps]) =>
      `<details><summary>${device}</summary><ol>${steps.map((step) => `<li>${step}</li>`).join('')}</ol></details>`,
  );
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Trust ${domain}</title>
<style>${STYLE}</style>
<main>
<h1>Open ${domain} without warnings</h1>
<p>Install this certificate once on each device. It is limited to sites under <strong>${domain}</strong>.</p>
<h2>1. Get the fingerprint</h2>
<p>Ask the person who runs these sites for the fingerprint that <code>kith certs:cluster</code> prints. Your device must show the
same one. If it does not, stop: someone on the network may have changed this page or the download.</p>
<pre>SHA-256\n${root.fingerprint256.replaceAll(':', ' ')}\n\nSHA-1\n${root.fingerprint.replaceAll(':', ' ')}</pre>
<h2>2. Install</h2>
${devices.join('\n')}
<h2>3. Try it</h2>
<p>Restart the browser and <a href="https://kith.${domain}:${apiPort}/trust">open this page securely</a>. If there is no
warning, you are done. If the site is not found, your network's DNS server does not know ${domain} yet.</p>
<p>To undo this, delete the Kith certificate or profile where you installed it. Also delete any earlier one for ${domain}.</p>
</main>
</html>
`;
}
