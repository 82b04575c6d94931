import type { VNode } from 'preact';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Title } from '../parts/basics.tsx';
import type { PageProps } from '../props.ts';
import { AllTokens } from './tokens.tsx';
import { Users } from './users.tsx';
import { OpenInvitations } from './issued.tsx';

export function PeoplePage({ overview }: PageProps): VNode {
  const team = encodeURIComponent(overview.cluster);
  const members = useResource(`/teams/${team}/members`);
  return (
    <>
      <Title text="People" />
      <Users overview={overview} team={team} members={members} />
      {mayAdminister() && (
        <>
          <AllTokens
            self={overview.user}
            users={members.data?.map(({ email }) => email) ?? [overview.user]}
          />
          <OpenInvitations />
        </>
      )}
    </>
  );
}
