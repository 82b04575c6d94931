/** The step that mends a problem. `app` is an app's name, and `peer` a peer's id. Clients ignore types that they do not know. */
export type Remedy = HostRemedy | DataRemedy | AppRemedy | ChoiceRemedy | ClusterRemedy;

/** The user first has to pick or supply something on one of the app's tabs. */
export type ChoiceRemedy = {
  readonly type: 'choose';
  readonly app: string;
  readonly what: 'release' | 'backup' | 'certificate' | 'port';
};

export type HostRemedy =
  | { readonly type: 'end_drain' | 'free_space'; readonly peer: string }
  /** With `take_over`, copies of the host's data could take over. */
  | { readonly type: 'retire_host'; readonly peer: string; readonly take_over?: true }
  | { readonly type: 'invite_host' }
  | { readonly type: 'upgrade' };

export type DataRemedy =
  | {
      readonly type: 'recover_volume' | 'replicate_volume' | 'schedule_backups';
      readonly app: string;
      readonly volume: string;
      /** A schedule for the cluster is better than one for this volume. */
      readonly whole_cluster?: true;
    }
  | { readonly type: 'promote_follower' | 'add_follower'; readonly provider: string };

export type AppRemedy = { readonly app: string } & (
  | {
      readonly type:
        | 'rename_app'
        | 'order_certificates'
        | 'deploy_repository'
        | 'update_image'
        | 'add_address'
        | 'reuse_connections'
        | 'hold_stack'
        | 'end_stack_hold'
        | 'leave_group';
    }
  | { readonly type: 'start_process' | 'unpin' | 'close_port'; readonly process: string }
  | { readonly type: 'stop_dyno'; readonly dyno: string }
  | { readonly type: 'keep_port'; readonly process: string; readonly number: number }
  | { readonly type: 'unpublish_port'; readonly protocol: string; readonly port: number }
  | { readonly type: 'retry_release'; readonly release: string; readonly slug: string }
  | { readonly type: 'create_addon'; readonly plan: string; readonly prefix: string }
  | { readonly type: 'tell_url'; readonly project: string; readonly entry: string; readonly url: string }
  /** `name` is for the new volume. `others` are the dynos whose own files are lost. */
  | {
      readonly type: 'keep_data';
      readonly dyno: string;
      readonly name: string;
      readonly others: readonly string[];
    }
  | { readonly type: 'remove_rule'; readonly key: string }
  | {
      readonly type: 'run_job' | 'rename_addon' | 'detach_addon' | 'end_share' | 'leave_pipeline';
      readonly id: string;
    }
);

export type ClusterRemedy =
  | { readonly type: 'rotate_https' | 'open_web_ports' | 'build_stack' }
  | { readonly type: 'order_wildcard'; readonly domain: string }
  | { readonly type: 'run_backup' | 'end_schedule'; readonly schedule: string }
  | { readonly type: 'update_server'; readonly service: string; readonly server: string }
  | { readonly type: 'separate_redis'; readonly addons: readonly string[] }
  | { readonly type: 'revoke_token'; readonly token: string }
  | { readonly type: 'revoke_issued'; readonly kind: 'peer' | 'user'; readonly name: string }
  | { readonly type: 'test_channel'; readonly channel: string }
  /** The trash may hold several add-ons with the name `addon`. */
  | { readonly type: 'discard_addon'; readonly addon: string; readonly id: string };
