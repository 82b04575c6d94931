// @module-tag docker
import { beforeAll, expect, test, vi } from 'vitest';
import { DEPLOY_HELLO, getHello, inDyno, MOUNT_VOLUME } from '../../scripts/installs/hello.ts';
import { buildHostImage, SystemdHost } from '../../scripts/installs/systemd-host.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';

// The tests follow one host from installation to removal. `npm run installs` covers packages, SSH and Docker.
const IMAGE = 'kith-test/systemd';
const HELLO = '<h1>Hello</h1>';
let host: SystemdHost;

// The first run downloads systemd, and each installation copies all of Kith.
vi.setConfig({ hookTimeout: 600_000, testTimeout: 600_000 });

beforeAll(async () => {
  await buildHostImage(STACK_IMAGE, 'bubblewrap', IMAGE);
  host = await SystemdHost.boot(IMAGE, 'attic', ['--network=none']);
  return () => host[Symbol.asyncDispose]();
});

test('installing requires root', async () => {
  const { stderr } = await host.attempt('/checkout/cli/kith service:install');
  expect(stderr).toContain('requires root');
});

test('an install leaves ports 80 and 443 to another program', async () => {
  await host.sh('sudo systemd-run --unit=rival --socket-property=ListenStream=80 true');
  const output = await host.sh('sudo /checkout/cli/kith service:install');
  await host.sh('sudo systemctl stop rival.socket');
  expect(output).toContain('Another program uses port 80 or 443');
});

test('an install from a checkout runs the bundle, and leaves out the bundler', async () => {
  expect(await host.sh('pgrep -au kith')).toContain('/opt/kith/dist/agent/main.js');
  await host.sh('test ! -e /opt/kith/node_modules/rolldown');
});

test('after a repeated install, the user deploys an app on port 80 without sudo', async () => {
  const output = await host.sh('sudo kith service:install --json');
  expect(JSON.parse(output)).toMatchObject({
    settings: '/var/lib/kith/kith.json',
    runtime: { runtime: 'process', message: expect.stringContaining('Cannot reach a Docker Engine') },
    sign_in: expect.stringContaining('/#/sign-in/'),
    cluster: { self: { name: 'attic' }, web_ports: { http: 80, https: 443 } },
  });
  await host.sh(DEPLOY_HELLO);
  expect(await host.until(getHello(80))).toBe(HELLO);
  expect(await host.until('curl -fsSk https://hello.localhost/')).toBe(HELLO);
  expect(await host.sh(getHello(8001))).toBe(HELLO);
  expect(await host.sh('kith apps:info hello')).toContain('http://hello.localhost/');
});

test('dynos have a sandbox, a memory limit and volumes, but no capabilities', async () => {
  await host.sh(MOUNT_VOLUME);
  await host.until(inDyno('echo kept >/app/data/note'));
  expect(await host.sh(inDyno('test ! -e /var/lib/kith && grep CapEff /proc/2/status'))).toMatch(/\s0+$/);
  const limits =
    "find /sys/fs/cgroup -regex '.*/kith-[0-9a-f]+/.+/memory.\\(max\\|limit_in_bytes\\)' -exec cat {} +";
  expect(await host.sh(limits)).toContain(String(1024 ** 3));
});

test('a helper with two capabilities holds a floating address, out of the reach of dynos', async () => {
  await host.sh(`
    sudo ip link add lan type veth peer name switch
    sudo ip address add 192.168.77.1/24 dev lan
    sudo ip link set lan up && sudo ip link set switch up`);
  await host.until('kith addresses:add 192.168.77.50');
  expect(await host.until("curl -fsS -H 'Host: hello.localhost' http://192.168.77.50/")).toBe(HELLO);
  const status = await host.sh('cat /proc/$(sudo systemctl show --value -p MainPID kith-network)/status');
  expect(status).toMatch(/^CapEff:\s0+3000$/m);
  expect(['0', await host.sh('id -u kith')]).not.toContain(/^Uid:\s(\d+)/m.exec(status)?.[1]);
  await host.sh(inDyno('test ! -e /run/kith-network.sock'));
});

test('installing again reloads the agent, and keeps the settings and the dynos', async () => {
  await host.sh(inDyno('touch /tmp/same-dyno'));
  await host.sh('sudo kith service:install');
  expect(await host.sh(getHello(80))).toBe(HELLO);
  await host.until(inDyno('test -e /tmp/same-dyno'));
});

test('the app and its volume return after a reboot', async () => {
  await host.reboot();
  expect(await host.until(getHello(80))).toBe(HELLO);
  await host.until(inDyno('true'));
  expect(await host.sh(inDyno('cat /app/data/note'))).toBe('kept');
});

test('the rule for bridges is in place before Docker starts, if the agent has asked for it', async () => {
  await host.sh(`
    sudo ip link add br-lan type bridge
    printf '[Service]\\nType=oneshot\\nExecStart=iptables -C KITH-BRIDGES -o br-lan -j ACCEPT\\n' |
      sudo tee /run/systemd/system/docker.service
    sudo systemctl daemon-reload`);
  expect((await host.attempt('sudo systemctl start docker')).status).not.toBe(0);
  await host.sh('sudo -u kith install -D /dev/null /var/lib/kith/docker/passes-bridges');
  expect((await host.attempt('sudo systemctl start docker')).status).toBe(0);
});

test('removing stops everything, and deletes the data only when asked', async () => {
  expect((await host.attempt('sudo kith service:remove --delete-data')).stderr).toMatch(
    /Volume data of [^]*--confirm attic/,
  );
  expect(JSON.parse(await host.sh('sudo kith service:remove --json'))).toEqual({ data: '/var/lib/kith' });
  expect((await host.attempt('pgrep -au kith')).stdout).toBe('');
  await host.sh('sudo test -e /var/lib/kith/key');
  await host.sh('sudo /checkout/cli/kith service:remove --delete-data --confirm attic');
  expect(
    await host.sh("sudo find /etc /opt /usr/local /var/lib -name '*kith*'; getent passwd kith || true"),
  ).toBe('');
});

test('on a rented server, a new install is private, and names the tunnel, the firewall and Docker', async () => {
  await host.sh(`
    sudo ip link add uplink type veth peer name rack
    sudo ip address add 203.0.113.7/24 dev uplink
    sudo ip link set uplink up && sudo ip link set rack up
    sudo ip route add default via 203.0.113.1
    sudo iptables -A INPUT -i lo -j ACCEPT && sudo iptables -P INPUT DROP`);
  const output = await host.sh('sudo /checkout/cli/kith service:install');
  expect(output).toMatch(/public address 203.0.113.7[^]*Docker is not installed[^]*--dports 80,443 /);
  expect(output).toMatch(
    /ssh -N -L 5001:localhost:5001 .* ada@203.0.113.7\n[^]*http:..localhost:5001.#.sign-in/,
  );
  expect(JSON.parse(await host.sh('kith cluster --json'))).toMatchObject({
    home: [],
    public_api: false,
    settings: { 'local-names': false },
  });
  await host.sh('sudo kith service:install --public-api on');
  expect(await host.sh('sudo kith service:install --json')).toContain(
    '"dashboard": "https://203.0.113.7:5001/"',
  );
});
