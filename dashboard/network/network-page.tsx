import type { VNode } from 'preact';
import { Title } from '../parts/basics.tsx';
import type { PageProps } from '../props.ts';
import { Addresses } from './addresses.tsx';
import { Authority } from './authority.tsx';
import { HomeHttps } from './home-https.tsx';
import { AllPorts } from './ports.tsx';

export function NetworkPage({ overview }: PageProps): VNode {
  return (
    <>
      <Title text="Network" />
      <Addresses apps={overview.apps} />
      <HomeHttps />
      <Authority />
      <AllPorts />
    </>
  );
}
