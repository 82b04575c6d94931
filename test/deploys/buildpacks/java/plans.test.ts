import { execFileSync } from 'node:child_process';
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Choice } from '../../../../agent/deploys/builds/buildpacks/choice.ts';
import { chooseBundled } from '../../../../agent/deploys/builds/buildpacks/choose-bundled.ts';
import { bundledName } from '../../../../cli/lib/deploys/import/bundled-name.ts';
import { parseBuildpack } from '../../../../src/deploys/builds/buildpack-choice.ts';
import { withBundledJava } from '../../../../src/deploys/builds/java/java-names.ts';
import { parseProcfile } from '../../../../src/deploys/builds/procfile.ts';
import type { Build } from '../../../../src/ledger/releases/release-types.ts';
import { writeFiles, type Files } from '../../builds/build-peer.ts';
import { tempDir } from '../../../helpers/temp-dir.ts';
import { inDyno } from '../in-dyno.ts';

const PACKS = join(import.meta.dirname, '../../../../buildpacks');
const POM = { 'pom.xml': '<project/>' };
const SPRING = { 'pom.xml': '<groupId>org.springframework.boot</groupId>' };
const NPM = { 'package.json': '{}' };
const JAR = { Procfile: 'web: java $JAVA_OPTS -jar target/*.jar' };
const BROUGHT = { 'a.jar': '', Procfile: 'web: java -jar a.jar' };
const WITH_JAVA = { isInstalled: () => Promise.resolve(true) };

test.for<[string, string, Files, Partial<Choice>?]>([
  ['java', 'a bare pom.xml', POM],
  ['gradle', 'a Kotlin build', { 'settings.gradle.kts': '' }],
  ['java', 'both tools', { ...POM, gradlew: '' }],
  ['gradle', "Gradle's start script", { ...POM, gradlew: '', Procfile: 'web: build/install/a/bin/a' }],
  ['java', 'a target folder without the jar', { ...POM, ...JAR, 'target/classes/A': '' }, WITH_JAVA],
  ['java', 'a worker', { ...POM, Procfile: 'worker: java -cp target/classes:target/lib/* Bot' }, WITH_JAVA],
  [
    'java',
    'a script with a jar',
    { ...POM, Procfile: 'web: sh a.sh', 'a.sh': 'java -jar /app/target/a.jar' },
  ],
  ['java', 'a committed build without Java', { ...POM, ...JAR, 'target/a.jar': '' }],
  ['procfile', 'a committed build with Java', { ...POM, ...JAR, 'target/a.jar': '' }, WITH_JAVA],
  ['jvm', 'a jar without Java', BROUGHT],
  ['procfile', 'a jar with Java', { ...POM, ...BROUGHT }, WITH_JAVA],
  ['procfile', 'an unrelated script', { ...POM, Procfile: 'web: sh a.sh', 'a.sh': '# java -jar a.jar' }],
  ['static', 'a site', { ...POM, 'index.html': '' }],
  ['nodejs java', 'a jar with assets', { ...POM, ...NPM, ...JAR }],
  ['nodejs java', 'Spring Boot with assets', { ...SPRING, ...NPM }],
  ['java', 'a build that installs Node', { 'pom.xml': 'frontend-maven-plugin', ...NPM, ...JAR }],
  ['nodejs', 'a start script', { ...SPRING, 'package.json': '{"scripts":{"start":"node a"}}' }],
  ['nodejs', 'a Procfile for Node', { ...SPRING, ...NPM, Procfile: 'web: node build/a.js' }],
  ['nodejs', 'an app that runs as Node', { ...SPRING, ...NPM }, { servedAs: 'Node.js' }],
])('chooses %s for %s', async ([expected, , files, more]) => {
  await using dir = await tempDir();
  await writeFiles(dir.path, files);
  const packs = await chooseBundled({
    appDir: dir.path,
    procfile: files['Procfile'] === undefined ? null : parseProcfile(files['Procfile']),
    config: new Map(),
    isInGoWorkspace: false,
    servedAs: null,
    builtAs: null,
    isStrict: false,
    isOnDynoPath: async () => false,
    print: () => {},
    detect: (text) =>
      Promise.resolve()
        .then(() => ({
          text,
          dir: '',
          name: String(execFileSync(`${PACKS}/${text}/bin/detect`, [dir.path])),
        }))
        .catch(() => null),
    obstacle: () => Promise.resolve(null),
    isInstalled: (program) => Promise.resolve(program !== 'java'),
    ...more,
  });
  expect(packs.map(({ text }) => text).join(' ')).toBe(expected);
});

test("Heroku's names mean the bundled buildpacks, unless Heroku's own has built the app", () => {
  const jvm = bundledName('https://github.com/heroku/heroku-buildpack-jvm-common.git');
  const sources = (status: Build['status'], ...buildpacks: string[]) =>
    withBundledJava(['heroku/java', 'urn:buildpack:heroku/gradle', jvm, 'java'], {
      builds: new Map([['1', { status, buildpacks } as unknown as Build]]),
    }).map((text) => parseBuildpack(text).tag);
  expect(sources('succeeded', 'kith/java')).toEqual(Array(4).fill('bundled'));
  expect(sources('failed', 'heroku/java')).toEqual(Array(4).fill('bundled'));
  expect(sources('succeeded', 'heroku/java')).toEqual(['git', 'git', 'tar', 'bundled']);
});

const wrapper = (version: string): Files => ({
  'gradle/wrapper/gradle-wrapper.properties': `distributionUrl=https\\://a.example/gradle-${version}-bin.zip`,
});

test.each<[string, string, Files]>([
  ['25', 'maven', POM],
  ['8', 'maven', { 'system.properties': '\uFEFFjava.runtime.version = 1.8\r\n' }],
  ['21', 'none', { 'system.properties': 'java.runtime.version=zulu-21.0.4\n#java.runtime.version=8' }],
  ['-', 'none', { 'system.properties': 'java.runtime.version=newest' }],
  [
    '17',
    'maven',
    { 'pom.xml': '<jdk>14</jdk><!-- <source>21</source> -->', 'a/pom.xml': '<release>${jdk}<' },
  ],
  ['22', 'gradle', { 'app/build.gradle.kts': 'languageVersion = JavaLanguageVersion.of(22)' }],
  ['8', 'gradle', { 'build.gradle': 'sourceCompatibility = JavaVersion.VERSION_1_8' }],
  ['17', 'gradle', { 'build.gradle': "sourceCompatibility = '11'", ...wrapper('9.0.0') }],
  ['21', 'gradle', wrapper('8.14')],
  ['23', 'gradle', { 'build.gradle': "sourceCompatibility = '23'", ...wrapper('8.14') }],
  ['17', 'gradle', { 'buildSrc/src/main/kotlin/common.gradle.kts': 'jvmToolchain(17)' }],
])('picks Java %s for %s with %j', async (major, tool, files) => {
  await using dir = await tempDir();
  await writeFiles(dir.path, files);
  const said = execFileSync(process.execPath, [`${PACKS}/lib/java/versions.cjs`, tool, dir.path, dir.path]);
  expect(String(said).split('\n')[0]).toBe(major);
});

test.each([
  { gradle: '9.1.0', pinned: '', build: 'jvmToolchain(11)', app: '17', tool: '17', toolchains: '11' },
  { gradle: '9.1.0', pinned: '11', build: 'jvmToolchain(11)', app: '11', tool: '17', toolchains: '11' },
  { gradle: '9.1.0', pinned: '11', build: '', app: '11', tool: '11', toolchains: '' },
  { gradle: '8.14', pinned: '', build: 'jvmToolchain(25)', app: '25', tool: '21', toolchains: '25' },
])('runs Gradle $gradle on Java $tool for an app on $app', async ({ gradle, pinned, build, ...expected }) => {
  await using dir = await tempDir();
  await writeFiles(dir.path, {
    ...wrapper(gradle),
    'build.gradle': build,
    'system.properties': `java.runtime.version=${pinned}`,
  });
  const said = execFileSync(process.execPath, [
    `${PACKS}/lib/java/versions.cjs`,
    'gradle',
    dir.path,
    dir.path,
  ]);
  const [app, , , tool, toolchains] = String(said).split('\n');
  expect({ app, tool, toolchains }).toEqual(expected);
});

async function dynoEnv(env: Readonly<Record<string, string>>): Promise<string> {
  await using dir = await tempDir();
  await mkdir(join(dir.path, '.profile.d'));
  await copyFile(`${PACKS}/lib/java/profile.sh`, join(dir.path, '.profile.d/jvm.sh'));
  return String(execFileSync(...inDyno(dir.path, 'env', env)));
}

test("fits the heap to the dyno, and lets the app's options win", async () => {
  expect(await dynoEnv({ KITH_MEMORY_MIB: '512', JAVA_TOOL_OPTIONS: '-Xmx1g' })).toMatch(
    /-Xmx300m.* -Xmx1g\n/,
  );
  expect(await dynoEnv({ KITH_MEMORY_MIB: '2560' })).toContain('-Xmx2048m');
  expect(await dynoEnv({ KITH_MEMORY_MIB: '512', JAVA_OPTS: '-XX:MaxRAMPercentage=70' })).not.toContain(
    '-Xmx',
  );
});

test('derives JDBC settings from database URLs', async () => {
  const DATABASE_URL = 'postgres://me:a%40$b+&@db:5432/shop?sslmode=require';
  const env = await dynoEnv({ DATABASE_URL, HEROKU_POSTGRESQL_RED_URL: 'postgresql://db/red' });
  expect(env.split('\n')).toEqual(
    expect.arrayContaining([
      'JDBC_DATABASE_URL=jdbc:postgresql://db:5432/shop?sslmode=require&user=me&password=a%40$b%2B%26',
      'SPRING_DATASOURCE_PASSWORD=a@$b+&',
      'HEROKU_POSTGRESQL_RED_JDBC_URL=jdbc:postgresql://db/red',
    ]),
  );
  expect(await dynoEnv({ DATABASE_URL, SPRING_DATASOURCE_URL: 'own' })).not.toContain('SOURCE_PASSWORD');
});
