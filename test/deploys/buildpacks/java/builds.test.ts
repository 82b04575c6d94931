// @module-tag java
import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { openBuildPeer, type BuildPeer, type Files } from '../../builds/build-peer.ts';
import { inDyno } from '../in-dyno.ts';
import { hostJdkBin, startMirror, type Mirror } from './mirror.ts';

vi.setConfig({ testTimeout: 300_000 });

let mirror: Mirror;
let peer: BuildPeer;
beforeAll(async () => {
  mirror = await startMirror();
  for (const name of ['JAVA', 'MAVEN', 'GRADLE']) vi.stubEnv(`KITH_${name}_MIRROR`, mirror.url);
  peer = await openBuildPeer();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  mirror[Symbol.dispose]();
  await peer[Symbol.asyncDispose]();
});

const JAVA_17 = { 'system.properties': 'java.runtime.version=17\n' };

function plugin(name: string, configuration: string): string {
  const versions = readdirSync(`/usr/share/maven-repo/org/apache/maven/plugins/maven-${name}-plugin`);
  const version = versions.sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0];
  return `<plugin><artifactId>maven-${name}-plugin</artifactId><version>${version}</version>
    <configuration>${configuration}</configuration></plugin>`;
}

/** A Gradle project whose wrapper only writes jars with these manifests. */
function making(jars: Files): Files {
  const steps = Object.entries(jars).map(
    ([path, manifest]) => `mkdir -p "$(dirname ${path})"; echo '${manifest}' >m; jar cfm ${path} m`,
  );
  return { ...JAVA_17, gradlew: ['#!/bin/sh', '[ "$1" = stage ] || exit 0', ...steps, ''].join('\r\n') };
}

test('builds a Maven project from mirrors, and runs its jar', async () => {
  const app = peer.localPeer.createApp('shop');
  peer.localPeer.setBuildpacks(app.id, ['heroku/java']);
  peer.localPeer.setConfig(app.id, {
    MAVEN_CUSTOM_GOALS: 'compiler:compile jar:jar',
    JAVA_TOOL_OPTIONS: '-Xmx1k',
    DATABASE_URL: 'postgres://me:secret@127.0.0.1/shop',
  });
  const { outcome, output } = await peer.build(app, {
    'pom.xml': `<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>shop</artifactId>
      <version>1</version><build><finalName>\${jar}-\${env.JDBC_DATABASE_USERNAME}</finalName><plugins>${plugin('compiler', '<release>17</release>')}
      ${plugin('jar', '<archive><manifest><mainClass>A</mainClass></manifest></archive>')}</plugins></build></project>`,
    'settings.xml': `<settings><profiles><profile><id>a</id><properties><jar>named</jar></properties></profile></profiles>
      <activeProfiles><activeProfile>a</activeProfile></activeProfiles></settings>`,
    'src/main/java/A.java': 'class A { public static void main(String[] a) { System.out.print("hi"); } }',
  });
  expect(outcome.status, output).toBe('succeeded');
  expect(output).toContain('Downloading Maven');
  const web = 'java $JAVA_OPTS -jar target/named-me.jar';
  expect(peer.localPeer.current(app.id).slug?.processTypes).toEqual({ web });
  const slug = await peer.slug(app);
  const said = execFileSync(
    ...inDyno(slug, `command -v java; ${web} 2>/dev/null`, { KITH_MEMORY_MIB: '512' }),
  );
  expect(String(said)).toBe(`${slug}/.jdk/bin/java\nhi`);
});

test("starts Spring Boot's jar, and keeps the JDK while Temurin is down", async () => {
  const app = peer.localPeer.createApp('boot');
  const boot = 'Main-Class: org.springframework.boot.loader.launch.JarLauncher';
  const files = making({
    'api/build/libs/api-plain.jar': `${boot}\nLarger: than the other`,
    'api/build/libs/api.jar': boot,
    'tool/build/libs/tool.jar': 'Main-Class: Tool',
  });
  const { output } = await peer.build(app, files);
  const { slug } = peer.localPeer.current(app.id);
  expect(slug?.processTypes['web'], output).toBe(
    'java -Dserver.port=$PORT $JAVA_OPTS -jar api/build/libs/api.jar',
  );
  mirror.isDown = true;
  onTestFinished(() => void (mirror.isDown = false));
  await peer.build(app, making({ 'build/quarkus-app/quarkus-run.jar': 'Main-Class: io.quarkus.Entry' }));
  expect(peer.localPeer.current(app.id).slug).toMatchObject({
    layers: slug?.layers,
    processTypes: { web: 'java -Dquarkus.http.port=$PORT $JAVA_OPTS -jar build/quarkus-app/quarkus-run.jar' },
  });
});

test.each<[string, Files, string]>([
  [
    'jar',
    { ...making({ 'build/libs/b.jar': 'A: b' }), Procfile: 'web: java -jar build/libs/a.jar' },
    'Jars: build/libs/b.jar',
  ],
  ['checksum', { 'pom.xml': '<java.version>11</java.version>' }, 'does not match its published checksum'],
])('rejects a build with the wrong %s', async (name, files, reason) => {
  const { outcome, output } = await peer.build(peer.localPeer.createApp(name), files);
  expect(output).toContain(reason);
  expect(outcome.status).toBe('failed');
});

test("gives Java the host's CAs and proxy", () => {
  const [pem, store] = [join(peer.dir, 'ca.pem'), join(peer.dir, 'cacerts')];
  writeFileSync(pem, rootCertificates[0] ?? '');
  const script = join(import.meta.dirname, '../../../../buildpacks/lib/java/network.cjs');
  const env = { SSL_CERT_FILE: pem, https_proxy: 'proxy.example:3128' };
  expect(String(execFileSync(process.execPath, [script, 'options', store], { env }))).toContain(
    '-Dhttps.proxyPort="3128"',
  );
  const list = ['-list', '-alias', 'ca0', '-keystore', store, '-storepass', 'changeit'];
  expect(String(execFileSync(`${hostJdkBin()}/keytool`, list, { stdio: 'pipe' }))).toContain(
    'trustedCertEntry',
  );
});
