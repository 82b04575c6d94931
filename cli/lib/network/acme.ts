import type { AcmeResource } from '../../../src/api/certificates/acme.ts';
import type { Screen } from '../print/screen.ts';
import { formatMoment } from '../print/time.ts';

export function printAcme(screen: Screen, acme: AcmeResource, now: number): void {
  const { directory_url: directory, email, ca, updated_at: at, dns_hook: hook } = acme;
  if (directory === null) {
    screen.line("Certificates cannot be ordered until an admin agrees to a certificate authority's terms.");
    return screen.line('To agree, run: kith certs:issuer:set EMAIL --agree');
  }
  screen.facts({
    Directory: directory,
    'E-mail': email ?? 'none',
    'Trusted by': ca === null ? 'everybody' : 'a private CA',
    'DNS hook': hook == null ? undefined : `${hook.kind} for ${hook.zones.join(', ')}`,
    Set: at === null ? undefined : formatMoment(at, now),
  });
}
