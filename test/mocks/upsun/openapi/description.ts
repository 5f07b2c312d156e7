import * as accounts from './accountSchemas';
import * as environments from './environmentSchemas';
import { exportPaths } from './exportPaths';
import {
  accepted,
  activityReply,
  beyondQuery,
  environment,
  inPath,
  inQuery,
  notInVendors,
  operation,
  type Paths,
  project,
  requiresBody,
} from './operationBuilders';
import * as projects from './projectSchemas';
import {
  closed,
  flag,
  float,
  formatted,
  integer,
  list,
  map,
  oneOf,
  open,
  orNull,
  type Schema,
  text,
  withLinks,
} from './schemaBuilders';

// Our own description of the parts of Upsun's REST API that we use, so that requests and responses can be validated
// without the vendor's. Additions to the vendor's description are marked. They come from the vendor's clients and
// documentation.

const backup = [...environment, inPath('backupId')];
const activity = [...project, inPath('activityId')];
const environmentActivity = [...environment, inPath('activityId')];
const organization = [inPath('organization_id', formatted('ulid'))];

/** All filters can be repeated. `starts_at` selects activities created before that time. */
const filters = [
  beyondQuery('type', list(text)),
  beyondQuery('state', list(text)),
  beyondQuery('result', list(text)),
  beyondQuery('count', { ...integer, minimum: 1 }),
  beyondQuery('starts_at', formatted('date-time')),
];

const pages = [
  inQuery('page[size]', { ...integer, minimum: 1, maximum: 100 }),
  inQuery('page[before]', text),
  inQuery('page[after]', text),
  inQuery('sort', text),
];

const page = (items: Schema): Schema =>
  open({}, { count: integer, items: list(items), _links: accounts.listLinks });
const refs = (ref: Schema): Schema => map(orNull(ref));
const refQuery = [inQuery('in', text), inQuery('sig', text)].map((parameter) => ({
  ...parameter,
  required: true,
}));

const grant = open({
  user_id: text,
  resource_id: text,
  resource_type: oneOf('project', 'organization'),
  organization_id: text,
  permissions: list(text),
  granted_at: formatted('date-time'),
  updated_at: formatted('date-time'),
});

/** A line of a log. The last line has `seal`. */
export const logLine: Schema = open(
  {},
  { _id: text, data: closed({ timestamp: text, message: text }), seal: flag },
);

const paths: Paths = {
  ...exportPaths,
  '/oauth2/token': {
    post: operation(
      'exchange-token',
      [],
      open(
        { access_token: text, expires_in: float, token_type: text },
        { refresh_token: text, scope: text },
      ),
      {
        ...notInVendors,
        requestBody: {
          required: true,
          content: {
            'application/x-www-form-urlencoded': {
              schema: closed(
                { grant_type: oneOf('api_token'), api_token: text },
                { client_id: text, client_secret: text },
              ),
            },
          },
        },
      },
    ),
  },
  '/users/me': { get: operation('get-current-user', [], accounts.user) },
  '/users/{user_id}/extended-access': {
    get: operation(
      'list-extended-access',
      [
        inPath('user_id', formatted('uuid')),
        inQuery('filter[resource_type]', oneOf('project', 'organization')),
        ...pages,
      ],
      open({ items: list(grant), _links: map(open({ href: text })) }),
      notInVendors,
    ),
  },
  '/ref/projects': {
    get: operation(
      'get-refs-of-projects',
      refQuery,
      refs(open({ id: text, region: text, title: text, status: text, organization_id: text })),
      notInVendors,
    ),
  },
  '/ref/organizations': {
    get: operation(
      'get-refs-of-organizations',
      refQuery,
      refs(open({ id: text, type: text, name: text, label: text, owner_id: text })),
      notInVendors,
    ),
  },
  '/organizations': { get: operation('list-orgs', pages, page(accounts.organization)) },
  '/organizations/{organization_id}': {
    get: operation('get-org', [inPath('organization_id')], accounts.organization),
  },
  '/organizations/{organization_id}/projects': {
    get: operation(
      'list-org-projects',
      [...organization, ...pages],
      closed(
        {},
        {
          count: integer,
          items: list(accounts.organizationProject),
          facets: accounts.projectFacets,
          _links: accounts.listLinks,
        },
      ),
    ),
  },
  '/projects/{projectId}': {
    get: operation('get-projects', project, withLinks(projects.project)),
  },
  '/projects/{projectId}/capabilities': {
    get: operation('get-projects-capabilities', project, withLinks(projects.capabilities)),
  },
  '/projects/{projectId}/settings': {
    get: operation('get-projects-settings', project, withLinks(projects.settings)),
    patch: operation(
      'update-projects-settings',
      project,
      accepted,
      requiresBody(projects.settingsPatch),
    ),
  },
  '/projects/{projectId}/environments': {
    get: operation(
      'list-projects-environments',
      project,
      list(withLinks(environments.environment)),
    ),
  },
  '/projects/{projectId}/environments/{environmentId}': {
    get: operation('get-environment', environment, withLinks(environments.environment)),
    patch: operation(
      'update-environment',
      environment,
      accepted,
      requiresBody(environments.environmentPatch),
    ),
    delete: operation('delete-environment', environment, accepted),
  },
  '/projects/{projectId}/environments/{environmentId}/activate': {
    post: operation(
      'activate-environment',
      environment,
      accepted,
      requiresBody(environments.activation),
    ),
  },
  '/projects/{projectId}/environments/{environmentId}/deactivate': {
    post: operation('deactivate-environment', environment, accepted),
  },
  '/projects/{projectId}/environments/{environmentId}/resume': {
    post: operation('resume-environment', environment, accepted),
  },
  '/projects/{projectId}/environments/{environmentId}/backup': {
    post: operation(
      'backup-environment',
      environment,
      accepted,
      requiresBody(environments.backupInput),
    ),
  },
  '/projects/{projectId}/environments/{environmentId}/backups': {
    get: operation(
      'list-projects-environments-backups',
      environment,
      list(withLinks(environments.backup)),
    ),
  },
  '/projects/{projectId}/environments/{environmentId}/backups/{backupId}': {
    get: operation('get-projects-environments-backups', backup, withLinks(environments.backup)),
    delete: operation('delete-projects-environments-backups', backup, accepted),
  },
  '/projects/{projectId}/environments/{environmentId}/backups/{backupId}/restore': {
    post: operation('restore-backup', backup, accepted, requiresBody(environments.restoreInput)),
  },
  '/projects/{projectId}/activities': {
    get: operation('list-projects-activities', [...project, ...filters], list(activityReply)),
  },
  '/projects/{projectId}/activities/{activityId}': {
    get: operation('get-projects-activities', activity, activityReply),
  },
  '/projects/{projectId}/activities/{activityId}/cancel': {
    post: operation('action-projects-activities-cancel', activity, accepted),
  },
  '/projects/{projectId}/activities/{activityId}/log': {
    // JSON lines, each validated against this schema.
    get: operation(
      'read-log',
      [
        ...activity,
        inQuery('start_at', { ...integer, minimum: 0 }),
        inQuery('max_items', { ...integer, minimum: 0 }),
        inQuery('max_delay', { ...integer, minimum: -1 }),
      ],
      logLine,
      notInVendors,
    ),
  },
  '/projects/{projectId}/environments/{environmentId}/activities': {
    get: operation(
      'list-projects-environments-activities',
      [...environment, ...filters],
      list(activityReply),
    ),
  },
  '/projects/{projectId}/environments/{environmentId}/activities/{activityId}': {
    get: operation('get-projects-environments-activities', environmentActivity, activityReply),
  },
  '/projects/{projectId}/environments/{environmentId}/activities/{activityId}/cancel': {
    post: operation(
      'action-projects-environments-activities-cancel',
      environmentActivity,
      accepted,
    ),
  },
};

/** Our own OpenAPI document for Upsun's REST API. */
export const description = {
  openapi: '3.0.3',
  info: { title: 'Facts of the REST API of Upsun that are used here', version: '1' },
  paths,
} as const;
