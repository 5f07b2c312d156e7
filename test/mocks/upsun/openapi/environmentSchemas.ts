import {
  anything,
  closed,
  dateTime,
  flag,
  float,
  integer,
  list,
  map,
  oneOf,
  orNull,
  type Schema,
  text,
} from './schemaBuilders';

const command = closed({ app: text, type: text, exit_code: integer });
const size = closed({
  resources: orNull(closed({ profile_size: orNull(text) })),
  instance_count: orNull(integer),
  disk: orNull(integer),
});

const addressGrants = list(closed({ permission: oneOf('allow', 'deny'), address: text }));

export const environmentPatch: Schema = closed(
  {},
  {
    name: text,
    title: text,
    attributes: map(text),
    type: oneOf('development', 'production', 'staging'),
    parent: orNull(text),
    clone_parent_on_create: flag,
    http_access: closed({}, { is_enabled: flag, addresses: addressGrants, basic_auth: map(text) }),
    enable_smtp: flag,
    restrict_robots: flag,
  },
);

export const environment: Schema = closed({
  id: text,
  created_at: orNull(dateTime),
  updated_at: orNull(dateTime),
  name: text,
  machine_name: text,
  title: text,
  attributes: map(text),
  type: oneOf('development', 'production', 'staging'),
  parent: orNull(text),
  default_domain: orNull(text),
  has_domains: flag,
  clone_parent_on_create: flag,
  deployment_target: orNull(text),
  is_pr: flag,
  has_remote: flag,
  status: oneOf('active', 'deleting', 'dirty', 'inactive', 'paused'),
  http_access: closed({
    is_enabled: flag,
    addresses: addressGrants,
    basic_auth: map(text),
  }),
  enable_smtp: flag,
  restrict_robots: flag,
  edge_hostname: text,
  deployment_state: orNull(
    closed({
      last_state_update_successful: flag,
      last_deployment_successful: flag,
      last_deployment_failure_reason: orNull(oneOf('error', 'shell')),
      last_deployment_commands: list(command),
      last_deployment_at: orNull(dateTime),
      last_autoscale_up_at: orNull(dateTime),
      last_autoscale_down_at: orNull(dateTime),
      last_maintenance_at: orNull(dateTime),
      crons: closed({ enabled: flag, status: oneOf('paused', 'running', 'sleeping') }),
    }),
  ),
  sizing: orNull(closed({ services: map(size), webapps: map(size), workers: map(size) })),
  resources_overrides: map(
    closed({
      services: map(closed({ cpu: orNull(float), memory: orNull(integer), disk: orNull(integer) })),
      starts_at: orNull(dateTime),
      ends_at: orNull(dateTime),
      redeployed_start: flag,
      redeployed_end: flag,
    }),
  ),
  max_instance_count: orNull(integer),
  last_active_at: orNull(dateTime),
  last_backup_at: orNull(dateTime),
  project: text,
  is_main: flag,
  is_dirty: flag,
  has_staged_activities: flag,
  can_rolling_deploy: flag,
  supports_rolling_deployments: flag,
  has_code: flag,
  head_commit: orNull(text),
  merge_info: closed({
    commits_ahead: orNull(integer),
    commits_behind: orNull(integer),
    parent_ref: orNull(text),
  }),
  has_deployment: flag,
  supports_restrict_robots: flag,
});

export const activation: Schema = closed(
  {},
  { resources: orNull(closed({}, { init: orNull(oneOf('default', 'minimum', 'parent')) })) },
);

/** `safe: false` is a live backup. */
export const backupInput: Schema = closed({}, { safe: flag });

export const backup: Schema = closed({
  id: text,
  created_at: orNull(dateTime),
  updated_at: orNull(dateTime),
  attributes: map(text),
  status: oneOf('CREATED', 'DELETING'),
  expires_at: orNull(dateTime),
  index: orNull(integer),
  commit_id: text,
  environment: text,
  safe: flag,
  size_of_volumes: orNull(integer),
  size_used: orNull(integer),
  deployment: orNull(text),
  restorable: flag,
  automated: flag,
});

export const restoreInput: Schema = closed(
  {},
  {
    environment_name: orNull(text),
    branch_from: orNull(text),
    restore_code: flag,
    restore_resources: flag,
    resources: orNull(
      closed({}, { init: orNull(oneOf('backup', 'default', 'minimum', 'parent')) }),
    ),
  },
);

export const activity: Schema = closed(
  {
    id: text,
    created_at: orNull(dateTime),
    updated_at: orNull(dateTime),
    type: text,
    parameters: anything,
    project: text,
    state: oneOf('cancelled', 'complete', 'in_progress', 'pending', 'scheduled', 'staged'),
    result: orNull(oneOf('failure', 'success')),
    failure_reason: orNull(oneOf('error', 'shell')),
    started_at: orNull(dateTime),
    completed_at: orNull(dateTime),
    completion_percent: integer,
    cancelled_at: orNull(dateTime),
    timings: map(float),
    log: text,
    payload: anything,
    description: orNull(text),
    text: orNull(text),
    expires_at: orNull(dateTime),
    commands: list(command),
  },
  { integration: text, environments: list(text) },
);

export const acceptedResponse: Schema = closed({ status: text, code: integer });
