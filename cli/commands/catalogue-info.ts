import { describeNeeds } from '../../src/api/entry-needs.ts';
import { AS_INSTALLED, memoryAdvice, planEntry, readEntry } from '../lib/deploys/catalogue/entries.ts';
import { defineCommand } from '../lib/line/command.ts';
import { describeQuestion } from '../lib/deploys/catalogue/questions.ts';

export default defineCommand({
  args: { service: { is: 'required', summary: 'name from `kith catalogue`' } },
  async run({ screen, args }) {
    const entry = readEntry(args.service);
    const { services, wishes } = planEntry(entry, {
      ...AS_INSTALLED,
      allows: ({ kind }) => !entry.optional.includes(kind),
    });
    const apps = services.map(({ service, app, source, ports, volumes, config, settings }) => ({
      name: app,
      image: source.tag === 'image' ? source.image : '',
      reserved_mib: settings.reserved_mib ?? 0,
      ports,
      volumes: volumes.map(({ name, path }) => `${name}:${path}`),
      cache_folders: entry.cache_folders[service] ?? [],
      config: Object.keys(config),
    }));
    if (screen.isJson) return screen.json({ ...entry, apps });
    screen.heading(`${entry.name}: ${entry.summary}`);
    screen.facts({
      Source: entry.source,
      Needs: [describeNeeds(entry), memoryAdvice(entry) ?? []].flat().join('. '),
      Requires: entry.requires.join(' ') || undefined,
      'Figure from': entry.memory_source ?? "Kith's estimate",
      Settings: entry.asks.map(describeQuestion).join('; ') || undefined,
      'Needs consent to': wishes.map(({ text }) => text).join('; ') || undefined,
      Generated: entry.secrets.join(', ') || undefined,
      'Once installed': entry.notes.join(' '),
    });
    for (const app of apps.toReversed()) {
      screen.line();
      screen.heading(`⬢ ${app.name}`);
      screen.facts({
        Image: app.image,
        Memory: app.reserved_mib > 0 ? `no limit, ${app.reserved_mib} MiB reserved` : 'no limit',
        Ports: app.ports.join(', '),
        'Backed up':
          app.volumes
            .filter((each) => !entry.caches.some((name) => each.startsWith(`${name}:`)))
            .join(', ') || undefined,
        Caches: app.cache_folders.join(', ') || undefined,
        Config: app.config.join(', '),
      });
    }
  },
});
