import type { VNode } from 'preact';
import type { JobResource } from '../../src/api/dynos/job.ts';
import type { AppProps } from '../app/props.ts';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, Field, isChecked, More, textOf } from '../parts/fields.tsx';
import { Remove } from '../parts/remove.tsx';
import { SizeField } from './size-field.tsx';
import { volumeChoiceOf, VolumesField } from './volumes-field.tsx';

type JobProps = { readonly job: JobResource };

export function AddJob({ app }: AppProps): VNode {
  const run = (form: FormData): Promise<unknown> =>
    api.post(`/kith/apps/${app.id}/jobs`, {
      command: textOf(form, 'command'),
      schedule: textOf(form, 'schedule'),
      time_zone: textOf(form, 'zone'),
      size: textOf(form, 'size'),
      ...volumeChoiceOf(form),
      at_most_once: isChecked(form, 'once'),
    });
  return (
    <DialogButton title="Add a job" action={{ name: 'Add', run }}>
      <Field label="Command" name="command" />
      <Field
        label="Schedule"
        name="schedule"
        value="@daily"
        hint="`@hourly`, `@daily`, `@weekly`, `@monthly`, or a cron line: `30 3 * * *` is every day at 03:30."
      />
      <VolumesField app={app} usualType="scheduler" />
      <More>
        <Field label="Time zone" name="zone" value={new Intl.DateTimeFormat().resolvedOptions().timeZone} />
        <SizeField />
        <Checkbox
          label="At most once"
          name="once"
          hint="Skips a run rather than risk running it twice. Needs a majority of the hosts."
        />
      </More>
    </DialogButton>
  );
}

export function RunJob({ job: { app, id, command } }: JobProps): VNode {
  const run = (): Promise<unknown> => api.post(`/kith/apps/${app.id}/jobs/${id}/runs`);
  return (
    <DialogButton label="Run" title={`Run ${command}`} action={{ name: 'Run now', run }}>
      <p>This extra run does not change the schedule. Its output goes to the log.</p>
    </DialogButton>
  );
}

export function RemoveJob({ job: { app, id, command } }: JobProps): VNode {
  const run = (): Promise<unknown> => api.delete(`/kith/apps/${app.id}/jobs/${id}`);
  return <Remove name={command} effect="The job will not run again." run={run} />;
}

export function PauseJobs({ app, isPaused }: AppProps & { readonly isPaused: boolean }): VNode {
  const verb = isPaused ? 'Resume' : 'Pause';
  const run = (): Promise<unknown> => api.put(`/kith/apps/${app.id}/job-pause`, { paused: !isPaused });
  return (
    <DialogButton title={`${verb} all jobs`} action={{ name: verb, run }}>
      <p>
        {isPaused
          ? 'The jobs follow their schedules again.'
          : 'No job of this app starts by itself until you resume them.'}
      </p>
    </DialogButton>
  );
}
