// @module-tag chromium
import { expect, test } from 'vitest';
import { useCluster } from '../cluster/cluster.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { useDashboard } from './dashboard.ts';

const ui = useDashboard(useCluster(1));

test('turns on HTTPS at home, and asks before another domain replaces it', async () => {
  await ui.go('network');
  await ui.act('Turn on HTTPS at home', { Domain: 'old.lan' }, 'Turn on');
  await ui.act('Turn off HTTPS at home', {}, 'Turn off');
  await ui.act(
    'Turn on HTTPS at home',
    { Domain: 'home.lan', 'Type old.lan to confirm': 'old.lan' },
    'Turn on',
  );
  await ui.sees(/home\.lan\s*cert issued/);
  await ui.audit('network');
});

test('says why an address cannot float', async () => {
  await expect(ui.act('Add a floating address', { Address: 'attic' }, 'Add')).rejects.toThrow('attic');
  await ui.button('Cancel').click();
});

test('adds domains, and shows which ones the home certificate covers', async () => {
  await ui.send('POST', '/apps', { name: 'shop' });
  await ui.go('apps/shop/network');
  await ui.act('Add a domain', { Hostname: 'shop.example.com' }, 'Add');
  await ui.sees(/shop\.home\.lan\s*cert issued/);
  await ui.sees(/shop\.example\.com\s*none/);
});

test('calls a certificate by its domain', async () => {
  const { cert, key } = await certificateFor('shop.example.com');
  const fields = { 'Certificate chain': cert, 'Private key': key };
  await ui.act('Upload a certificate', fields, 'Upload');
  await ui.sees(/shop\.example\.com\s*Your own, expires in \d/);
  const [stored] = await ui.send<{ name: string }[]>('GET', '/apps/shop/sni-endpoints');
  expect(await ui.page.locator('main').innerText()).not.toContain(stored?.name);
  await ui.act('Replace the certificate for shop.example.com', fields, 'Replace');
  await ui.act('Remove the certificate for shop.example.com', {}, 'Remove');
  await ui.sees('No certificates');
});

test('adds, edits and removes routing rules', async () => {
  await ui.act('Add a routing rule', { Rule: 'Ask for a password', User: 'ada', Password: 'secret' }, 'Save');
  await ui.act('Add a routing rule', { Networks: 'home' }, 'Save');
  await ui.act('Edit allow', { Value: 'dynos' }, 'Save');
  await ui.sees(/basic-auth:ada\s*\(hidden\)/);
  await ui.act('Add a routing rule', { Rule: 'Skip the login for some paths', Paths: '/health' }, 'Save');
  await ui.sees(/Visitors can request \/health\s*skips the login/);
  await ui.audit('app-network');
  await ui.act('Remove exempt', {}, 'Remove');
  await ui.act('Remove basic-auth:ada', {}, 'Remove');
  expect(await ui.send('GET', '/kith/apps/shop/routing')).toHaveProperty('rules', { allow: 'dynos' });
  await ui.act('Require HTTPS', {}, 'Save');
  await ui.act('Allow HTTP', {}, 'Save');
});

test('blocking a second address keeps the first', async () => {
  for (const address of ['198.51.100.7', '2001:db8::/64'])
    await ui.act(
      'Add a routing rule',
      { Rule: 'Block some addresses', 'Addresses or networks': address },
      'Save',
    );
  await ui.sees('198.51.100.7,2001:db8::/64', 'td');
  await ui.act('Remove deny', {}, 'Remove');
  expect(await ui.send('GET', '/kith/apps/shop/routing')).toHaveProperty('rules', { allow: 'dynos' });
});

test('rejects a malformed port', async () => {
  await expect(ui.act('Publish a port', { Port: 'ssh' }, 'Publish')).rejects.toThrow('"ssh"');
  await ui.button('Cancel').click();
});

test('shows and changes whom a port admits', async () => {
  const at = '/kith/apps/shop/published-ports';
  await ui.send('POST', at, { type: 'web', port: 18_222, inside: 22, allow: '10.8.0.0/24' });
  await ui.sees(/18222\/tcp.*10\.8\.0\.0\/24/s);
  await ui.act('Who may connect to 18222/tcp', { Admits: 'everyone' }, 'Save');
  expect(await ui.send('GET', at)).toMatchObject([{ inside: 22, allow: 'everyone' }]);
  await ui.act('Remove 18222/tcp', {}, 'Remove');
});

test('asks for the authority when the first app automates its certificates', async () => {
  // Without a custom domain, nothing is ordered.
  await ui.act('Remove shop.example.com', {}, 'Remove');
  const directory = ui.ash.api.replace('http:', 'https:');
  await ui.act(
    'Automate certificates',
    { 'ACME directory': directory, "I agree to the authority's terms of service": true },
    'Turn on',
  );
  await ui.sees('Automatic certificates are on');
  await ui.act('Turn off automatic certificates', {}, 'Turn off');
});
