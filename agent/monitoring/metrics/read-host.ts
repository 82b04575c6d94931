import { readdir, readFile } from 'node:fs/promises';
import { freemem, loadavg, totalmem } from 'node:os';
import { join } from 'node:path';
import type { DiskFact } from '../../../src/facts.ts';
import type { HostReading } from '../../../src/monitoring/metrics/reading.ts';

const MIB = 1024 ** 2;
/** Drivers of CPU sensors. Others are left alone, because reading a disk's sensor can keep it from spinning down. */
const CPU_DRIVERS = new Set(['coretemp', 'k10temp', 'k8temp', 'zenpower']);

export async function readHost(disk: DiskFact | undefined, sensors: readonly string[]): Promise<HostReading> {
  const all = await Promise.all(sensors.map(async (path) => Number.parseInt(await textOf(path), 10) / 1_000));
  // Unconnected sensors report values such as -273 or 255.
  const plausible = all.filter((celsius) => celsius > -50 && celsius < 150);
  return {
    load: loadavg()[0] ?? 0,
    memoryUsedMiB: Math.round((totalmem() - freemem()) / MIB),
    memoryTotalMiB: Math.round(totalmem() / MIB),
    diskUsedMiB: disk === undefined ? null : disk.totalMiB - disk.freeMiB,
    diskTotalMiB: disk?.totalMiB ?? null,
    celsius: plausible.length === 0 ? null : Math.max(...plausible),
  };
}

/** Files that hold thousandths of a degree: thermal zones, as on a Raspberry Pi, and the CPU sensors of PCs. */
export async function findSensors(root = '/sys/class'): Promise<readonly string[]> {
  const zones = await foldersIn(join(root, 'thermal'), 'thermal_zone');
  const sensors = zones.map((zone) => join(zone, 'temp'));
  for (const chip of await foldersIn(join(root, 'hwmon'), 'hwmon')) {
    if (CPU_DRIVERS.has(await textOf(join(chip, 'name')))) sensors.push(join(chip, 'temp1_input'));
  }
  return sensors;
}

async function foldersIn(dir: string, prefix: string): Promise<readonly string[]> {
  const names = await readdir(dir).catch(() => []);
  return names.filter((name) => name.startsWith(prefix)).map((name) => join(dir, name));
}

/** Empty if the read fails, as it does for the sensor of a device that is switched off. */
async function textOf(path: string): Promise<string> {
  return (await readFile(path, 'utf8').catch(() => '')).trim();
}
