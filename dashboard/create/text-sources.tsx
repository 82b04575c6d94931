/* The sources that a user types or pastes. */
import type { VNode } from 'preact';
import type { InstallSource } from '../../src/api/endpoints/installs.ts';
import { fieldOf } from '../parts/dialog.tsx';
import { Field, More, numberOf, optionalOf, TextArea, textOf } from '../parts/fields.tsx';
import type { PageProps } from '../props.ts';
import { HostChoice, InstallForm, Variables } from './install-form.tsx';

export function FromImage({ overview }: PageProps): VNode {
  return (
    <InstallForm overview={overview} sourceOf={imageOf}>
      <Field
        label="Image"
        name="image"
        placeholder="ghcr.io/me/wiki:2"
        hint="If it needs volumes, devices or privileges from the start, use a Compose file."
      />
      <Variables />
      <More>
        <Field
          label="Port"
          name="port"
          type="number"
          min={1}
          max={65_535}
          hint="By default, a port that the image exposes."
          isOptional
        />
      </More>
    </InstallForm>
  );
}

export function FromGit({ overview }: PageProps): VNode {
  return (
    <InstallForm overview={overview} sourceOf={repositoryOf}>
      <Field
        label="Repository"
        name="url"
        placeholder="https://github.com/me/blog.git"
        hint="Kith deploys each new commit. For an SSH address, you get a deploy key next."
      />
      <Variables />
      <More>
        <Field label="Branch" name="branch" hint="By default, the repository's default branch." isOptional />
        <Field label="Folder" name="folder" hint="The app's folder in a monorepo." isOptional />
        <Field
          label="Access token"
          name="token"
          type="password"
          autocomplete="new-password"
          hint="For a private repository over HTTPS."
          isOptional
        />
      </More>
    </InstallForm>
  );
}

export function FromCompose({ overview }: PageProps): VNode {
  return (
    <InstallForm overview={overview} sourceOf={composeOf} isProject>
      <TextArea
        label="Compose file"
        name="file"
        rows={12}
        hint="Each service becomes an app. If the file names other files, upload its folder instead."
      />
      <Variables isCompose />
      <HostChoice overview={overview} />
    </InstallForm>
  );
}

function imageOf(form: FormData): InstallSource {
  return {
    type: 'image',
    image: textOf(form, 'image'),
    port: numberOf(form, 'port') || undefined,
    variables: textOf(form, 'variables'),
  };
}

function repositoryOf(form: FormData): InstallSource {
  return {
    type: 'git',
    url: textOf(form, 'url'),
    branch: optionalOf(form, 'branch'),
    folder: optionalOf(form, 'folder'),
    token: optionalOf(form, 'token'),
    variables: textOf(form, 'variables'),
  };
}

function composeOf(form: FormData): InstallSource {
  return {
    type: 'compose',
    file: fieldOf(form, 'file'),
    variables: textOf(form, 'variables'),
    peer: optionalOf(form, 'peer'),
  };
}
