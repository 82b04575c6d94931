// @module-tag apt
// @module-tag curl
// @module-tag pip
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test, vi } from 'vitest';
import { openBuildPeer, writeFiles } from '../builds/build-peer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { inDyno } from './in-dyno.ts';
import { serveFolder } from './serve-folder.ts';

const run = promisify(execFile);

const PACKAGES = {
  'greeter/DEBIAN/control': 'Depends: libgreeting1, bash\n',
  'greeter/DEBIAN/postinst':
    '#!/bin/sh\nset -e\nldconfig\nfor name in greet; do\n  update-alternatives --install /usr/bin/$name $name /opt/greeter/$name 5 >/dev/null\ndone\n',
  'greeter/opt/greeter/greet': '#!/bin/sh\ncat /usr/share/greeting/link\n',
  'libgreeting1/usr/share/greeting/text': 'hello\n',
  'loose/usr/bin/loose': '#!/bin/sh\necho loose\n',
};
const PUBLISH = `
ln -s /usr/share/greeting/text libgreeting1/usr/share/greeting/link
for name in greeter libgreeting1 loose; do
  mkdir -p $name/DEBIAN && chmod 755 $name/DEBIAN
  printf 'Package: %s\nVersion: 1:1.0\nArchitecture: all\nMaintainer: Kith\nDescription: For tests\n' $name >>$name/DEBIAN/control
  dpkg-deb --build $name
  [ $name != loose ] || continue
  cat $name/DEBIAN/control >>Packages
  printf 'Filename: %s\nSize: %s\nSHA256: %.64s\n\n' $name.deb $(wc -c <$name.deb) "$(sha256sum $name.deb)" >>Packages
done`;

test(
  'installs an Aptfile, and insists on it if the app lists the buildpack',
  { timeout: 300_000 },
  async () => {
    await using dir = await tempDir();
    await writeFiles(dir.path, PACKAGES);
    await run('bash', ['-ec', PUBLISH], { cwd: dir.path });
    using mirror = await serveFolder(dir.path);
    vi.stubEnv('KITH_APT_SOURCES', '# none');
    await using peer = await openBuildPeer();
    vi.unstubAllEnvs();
    const app = peer.localPeer.createApp('tools');
    const build = (packages: string) =>
      peer.build(app, {
        Aptfile: `\uFEFF# Tools\r\n:repo:deb [trusted=yes] ${mirror.url} ./\r\n\r\n${packages}`,
        Procfile: 'worker: greet',
        'requirements.txt': '',
        'bin/post_compile': '#!/bin/sh\ngreet >built\n',
      });
    const said = async (command: string) => {
      const [file, args, { cwd, env }] = inDyno(await peer.slug(app), command, {});
      return (await run(file, args, { cwd, env })).stdout;
    };
    const url = `${mirror.url}/loose.deb?token=1`;

    const partial = await build(`greeter absent # two\r\nlibgreeting1t64\r\n${url}`);
    expect(partial.outcome.status, partial.output).toBe('succeeded');
    expect(partial.output).toContain('Cannot install from the Aptfile: absent\n');
    expect(await said('greet; loose; cat built')).toBe('hello\nloose\nhello\n');

    mirror.stop();
    const offline = await build(`greeter\n${url}`);
    expect(offline.outcome.status, offline.output).toBe('succeeded');
    expect(await said('greet; loose')).toBe('hello\nloose\n');

    peer.localPeer.setBuildpacks(app.id, ['heroku-community/apt', 'heroku/python']);
    const listed = await build('greeter absent');
    expect(listed.output).toContain('Unable to locate package absent');
    expect(listed.outcome.status).toBe('failed');
  },
);
