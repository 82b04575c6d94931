import { parseArgs } from 'node:util';
import { benchCli } from './bench/cli.ts';
import { benchDashboard } from './bench/dashboard.ts';
import { benchDeploy } from './bench/deploy.ts';
import { benchFailover } from './bench/failover.ts';
import { benchFailoverSilent } from './bench/failover-silent.ts';
import { benchForward } from './bench/forward.ts';
import { benchHome } from './bench/home/home.ts';
import { benchIdle } from './bench/idle.ts';
import { benchLibrary, type LibrarySizes } from './bench/library/library.ts';
import { benchMysqlDump } from './bench/mysql-dump.ts';
import { watchOtherWork, whyNotQuiet } from './bench/other-work.ts';
import { benchPorts } from './bench/ports.ts';
import { benchBodies } from './bench/router/bodies/bodies.ts';
import { benchRouterDetails } from './bench/router/details.ts';
import { benchRouter } from './bench/router/router.ts';
import { benchScaleHosts } from './bench/scale/hosts.ts';
import { benchScaleJoin } from './bench/scale/join.ts';
import { benchScaleLogs } from './bench/scale/logs.ts';
import { benchScalePushes } from './bench/scale/pushes/pushes.ts';
import { benchScaleRoutes } from './bench/scale/routes.ts';
import { benchSecondPush } from './bench/second-push.ts';
import { benchSites } from './bench/sites/sites.ts';
import { benchSteady } from './bench/steady.ts';
import { benchSurviveAddress } from './bench/survive/address.ts';
import { benchSurviveCommits } from './bench/survive/commits.ts';
import { benchSurviveDatabase } from './bench/survive/database.ts';
import { benchSurviveFiles, benchSurviveVolume } from './bench/survive/files/files.ts';
import { machineLine, writeFinding, type Finding } from './bench/report.ts';
import { benchWake } from './bench/wake.ts';
import { benchScaleLedger } from './bench/scale/ledger.ts';
import { benchScaleSearch } from './bench/scale/search.ts';
import { enterPrivateMounts } from './netlab/private-mounts.ts';

type Options = LibrarySizes & { readonly large: boolean };

/**
 * `npm run bench` runs all benchmarks, prints their results, and updates those that a page shows.
 * `npm run bench -- NAME...` selects benchmarks.
 * `--quick` is a smoke test: it takes a few samples and writes nothing. `--large` gives `survive-files` ten times the
 * data, and also writes nothing. Nor does a run on a busy computer, which ends with the exit code 1.
 * `--files N,N` and `--repeats N` set the sizes and the samples of `library`.
 */
const BENCHES: Readonly<Record<string, (options: Options) => Promise<Finding>>> = {
  home: benchHome,
  router: benchRouter,
  bodies: benchBodies,
  'router-details': benchRouterDetails,
  steady: benchSteady,
  failover: benchFailover,
  'failover-silent': benchFailoverSilent,
  'survive-address': benchSurviveAddress,
  'survive-database': benchSurviveDatabase,
  'survive-commits': benchSurviveCommits,
  'survive-volume': benchSurviveVolume,
  'survive-files': benchSurviveFiles,
  library: benchLibrary,
  deploy: benchDeploy,
  'second-push': benchSecondPush,
  dashboard: benchDashboard,
  cli: benchCli,
  wake: benchWake,
  idle: benchIdle,
  ports: benchPorts,
  'mysql-dump': benchMysqlDump,
  forward: benchForward,
  sites: benchSites,
  'scale-logs': benchScaleLogs,
  'scale-search': benchScaleSearch,
  'scale-ledger': benchScaleLedger,
  'scale-routes': benchScaleRoutes,
  'scale-hosts': benchScaleHosts,
  'scale-join': benchScaleJoin,
  'scale-pushes': benchScalePushes,
};

const { values, positionals } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    large: { type: 'boolean', default: false },
    files: { type: 'string' },
    repeats: { type: 'string' },
  },
  allowPositionals: true,
});
/** `scale` stands for all benchmarks named `scale-…`, and `survive` likewise. */
const names = positionals.flatMap((name) =>
  ['scale', 'survive'].includes(name)
    ? Object.keys(BENCHES).filter((each) => each.startsWith(`${name}-`))
    : name,
);
const unknown = names.filter((name) => !Object.hasOwn(BENCHES, name));
if (unknown.length > 0) {
  process.stderr.write(
    `Unknown benchmark "${unknown.join('", "')}". Available benchmarks: ${Object.keys(BENCHES).join(', ')}\n`,
  );
  process.exit(2);
}
if (!/^[1-9]\d*(,[1-9]\d*)*$/.test(values.files ?? '1') || !/^[1-9]\d*$/.test(values.repeats ?? '1')) {
  process.stderr.write('Expected positive numbers, as in --files 20000,200000 --repeats 3\n');
  process.exit(2);
}
// Its disks must end with this program, even if that is killed.
if (process.getuid?.() === 0 && (positionals.length === 0 || names.includes('library'))) enterPrivateMounts();
for (const [name, bench] of Object.entries(BENCHES)) {
  if (positionals.length > 0 && !names.includes(name)) continue;
  process.stdout.write(`\n== ${name}\n`);
  const isKept = !values.quick && !values.large;
  const busyBefore = isKept ? await whyNotQuiet() : null;
  if (busyBefore !== null) process.stderr.write(`This result will only be printed, because ${busyBefore}.\n`);
  const whyDisturbed = watchOtherWork();
  const finding = await bench(values);
  const text = `_${machineLine()}_\n\n${finding}`;
  process.stdout.write(`\n${text}\n`);
  if (!isKept) continue;
  const busy = busyBefore ?? whyDisturbed() ?? (await whyNotQuiet());
  if (busy === null) writeFinding(name, text);
  else {
    process.stderr.write(
      `Not written: ${busy}. Stop that work, and run \`npm run bench -- ${name}\` again.\n`,
    );
    process.exitCode = 1;
  }
}
