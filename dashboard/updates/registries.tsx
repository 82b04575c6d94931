import type { VNode } from 'preact';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Section } from '../parts/basics.tsx';
import { DialogButton, fieldOf } from '../parts/dialog.tsx';
import { Checkbox, Field, isChecked, More, optionalOf, TextArea, textOf } from '../parts/fields.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';

export function Registries(): VNode {
  const resource = useResource('/kith/registries');
  const data =
    resource.data && resource.data.map((each) => ({ ...each, id: pathOf(each.host, each.shared) }));
  return (
    <Section title="Registry logins" tools={<Add />}>
      <List
        from={{ ...resource, data }}
        empty="Add a login to pull private images, or to raise Docker Hub's rate limit"
        columns={{
          Registry: ({ host, plain_http }) => (plain_http ? `${host} (plain HTTP)` : host),
          Username: ({ username }) => username ?? 'none',
          'Used by': ({ shared }) => (shared ? 'everyone' : 'you'),
          Actions: ({ host, shared }) =>
            (!shared || mayAdminister()) && (
              <Remove
                name={`${shared ? 'the shared' : 'your'} login for ${host}`}
                effect="Apps keep running, but updates that need this login will fail."
                run={() => api.delete(pathOf(host, shared))}
              />
            ),
        }}
      />
    </Section>
  );
}

function Add(): VNode {
  return (
    <DialogButton title="Add a registry login" action={{ name: 'Add', run: add }}>
      <Field
        label="Registry"
        name="host"
        placeholder="ghcr.io"
        hint="For Docker Hub, enter `docker.io`. Kith tests the login, and replaces an earlier one."
      />
      <Field label="Username" name="username" isOptional />
      <Field
        label="Password or token"
        name="password"
        type="password"
        autocomplete="new-password"
        isOptional
      />
      {mayAdminister() && (
        <Checkbox
          label="Share it with all users"
          name="shared"
          hint="Everyone who can deploy can then pull all images that this login can read."
        />
      )}
      <More>
        <TextArea
          label="Certificate of a private CA"
          name="ca"
          placeholder="-----BEGIN CERTIFICATE-----"
          isOptional
        />
        <Checkbox
          label="Use plain HTTP"
          name="plain"
          hint="Others in the network can then read the password and change the images."
        />
      </More>
    </DialogButton>
  );
}

function add(form: FormData): Promise<unknown> {
  return api.put(pathOf(textOf(form, 'host'), isChecked(form, 'shared')), {
    username: optionalOf(form, 'username'),
    password: fieldOf(form, 'password') || undefined,
    ca: optionalOf(form, 'ca'),
    plain_http: isChecked(form, 'plain'),
  });
}

function pathOf(host: string, isShared: boolean): `/kith/${'shared-' | ''}registries/${string}` {
  return `/kith/${isShared ? 'shared-' : ''}registries/${encodeURIComponent(host)}`;
}
