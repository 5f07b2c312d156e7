import { createHash } from 'node:crypto';
import type { UpsunMockOptions } from './contract';
import type { Activity, Organization, ProjectState } from './model';
import {
  type BranchInput,
  type MailPatch,
  orNotFound,
  type Platform,
  type RestoreInput,
} from './platform';
import { Refusal } from './refusal';
import { filterActivities, type Replies } from './replies';
import { mergeRetention, type RetentionPatch } from './retention';
import { variableRoutes } from './variables';

export interface RouteRequest {
  /** From the path, decoded. */
  params: Readonly<Record<string, string>>;
  query: URLSearchParams;
  /** The query as it came. */
  search: string;
  body: unknown;
}

/** A response body that contains its own status code. */
type BodyWithStatus = { code: number } & Record<string, unknown>;
export interface Reply {
  status: number;
  value: unknown;
}

interface RouteDependencies {
  options: UpsunMockOptions;
  platform: Platform;
  replies: Replies;
  organizations: Organization[];
  user: Record<string, unknown> & { id: string };
}

type Route = (request: RouteRequest, state: ProjectState) => unknown;

/** Returns the handlers by operation ID. The log is not among them, because it is a stream. */
export function createRoutes(
  parts: RouteDependencies,
): Record<string, (request: RouteRequest) => Reply> {
  const { options, platform, replies, organizations, user } = parts;

  const environmentOf = ({ params }: RouteRequest, state: ProjectState) =>
    platform.environment(state, params['environmentId'] ?? '');
  const backupOf = (request: RouteRequest, state: ProjectState) =>
    platform.backup(state, environmentOf(request, state).id, request.params['backupId'] ?? '');
  const activityOf = ({ params }: RouteRequest, state: ProjectState) => {
    const { activityId, environmentId } = params;
    const activity = orNotFound(state.activities.find(({ id }) => id === activityId));
    const isThere = environmentId === undefined || activity.environments.includes(environmentId);
    return orNotFound(isThere ? activity : undefined);
  };
  const listed = (activities: readonly Activity[], { query, search }: RouteRequest) =>
    filterActivities(activities, query).map((activity) => replies.activity(activity, search));

  const reads: Record<string, Route> = {
    'get-projects': (_, state) => replies.project(state),
    'get-projects-capabilities': (_, state) => replies.capabilities(state),
    'get-projects-settings': (_, state) => replies.settings(state),
    'list-projects-environments': (_, state) =>
      state.environments.map((environment) => replies.environment(state, environment)),
    'get-environment': (request, state) =>
      replies.environment(state, environmentOf(request, state)),
    'get-projects-environments-deployments': (request, state) =>
      replies.deployment(state, environmentOf(request, state)),
    'list-projects-environments-backups': (request, state) => {
      const { id } = environmentOf(request, state);
      return state.backups
        .filter(({ environment }) => environment === id)
        .sort((a, b) => Date.parse(b.created_at) - Date.parse(a.created_at))
        .map((backup) => replies.backup(state, backup));
    },
    'get-projects-environments-backups': (request, state) =>
      replies.backup(state, backupOf(request, state)),
    'list-projects-activities': (request, state) => listed(state.activities, request),
    'list-projects-environments-activities': (request, state) => {
      const { id } = environmentOf(request, state);
      return listed(
        state.activities.filter(({ environments }) => environments.includes(id)),
        request,
      );
    },
    'get-projects-activities': (request, state) => replies.activity(activityOf(request, state)),
    'get-projects-environments-activities': (request, state) =>
      replies.activity(activityOf(request, state)),
  };

  const begins: Record<string, (request: RouteRequest, state: ProjectState) => Activity> = {
    'backup-environment': (request, state) => {
      const { safe = true } = request.body as { safe?: boolean };
      return platform.createBackup(state, environmentOf(request, state), safe);
    },
    'restore-backup': (request, state) =>
      platform.restore(state, backupOf(request, state), request.body as RestoreInput),
    'delete-projects-environments-backups': (request, state) =>
      platform.deleteBackup(state, backupOf(request, state)),
    'branch-environment': (request, state) =>
      platform.branch(state, environmentOf(request, state), request.body as BranchInput),
    'update-environment': (request, state) =>
      platform.setMail(state, environmentOf(request, state), request.body as MailPatch),
    'redeploy-environment': (request, state) =>
      platform.redeploy(state, environmentOf(request, state)),
    'activate-environment': (request, state) =>
      platform.activate(state, environmentOf(request, state)),
    'deactivate-environment': (request, state) =>
      platform.deactivate(state, environmentOf(request, state)),
    'delete-environment': (request, state) => platform.remove(state, environmentOf(request, state)),
    'resume-environment': (request, state) => platform.resume(state, environmentOf(request, state)),
    'action-projects-activities-cancel': cancelActivity,
    'action-projects-environments-activities-cancel': cancelActivity,
  };

  function cancelActivity(request: RouteRequest, state: ProjectState): Activity {
    const activity = activityOf(request, state);
    platform.cancel(activity);
    return activity;
  }

  function patchSettings({ body }: RouteRequest, state: ProjectState): BodyWithStatus {
    if (!state.capabilities.data_retention.enabled) {
      throw new Refusal(403, 'The data retention of this project cannot be changed.');
    }
    const { data_retention, ...others } = body as SettingsPatch;
    const { merge = 'types', settingsActivity = false } = options;
    const next =
      data_retention === undefined
        ? state.settings.data_retention
        : mergeRetention(state.settings.data_retention, data_retention, merge);
    const change = () => void Object.assign(state.settings, others, { data_retention: next });
    if (settingsActivity) return replies.accepted(platform.changeSettings(state, change));
    change();
    const _embedded = { activities: [], entity: replies.settings(state) };
    return { status: 'OK', code: 200, _embedded };
  }

  /** A page, with the link to the next. The cursor is the number of items before it. */
  function paginate<T>(path: string, all: readonly T[], query: URLSearchParams) {
    const size = Number(query.get('page[size]') ?? options.pageSize ?? 2);
    const after = Number(query.get('page[after]') ?? 0);
    const rest = new URLSearchParams(query);
    rest.set('page[size]', String(size));
    rest.set('page[after]', String(after + size));
    const next = { href: replies.href(`${path}?${rest.toString()}`) };
    return {
      count: all.length,
      items: all.slice(after, after + size),
      _links: {
        self: { href: replies.href(path) },
        ...(after + size < all.length ? { next } : {}),
      },
    };
  }

  const accounts: Record<string, (request: RouteRequest) => unknown> = {
    'get-current-user': () => user,
    'list-orgs': ({ query }) =>
      paginate(
        '/organizations',
        organizations.map((one) => replies.organization(one)),
        query,
      ),
    'get-org': ({ params }) => {
      const { organization_id: id = '' } = params;
      const one = organizations.find((o) => o.id === id || `name=${o.name}` === id);
      return replies.organization(orNotFound(one));
    },
    'list-org-projects': ({ params, query }) => {
      const { id } = orNotFound(organizations.find((one) => one.id === params['organization_id']));
      const all = platform.projects.filter(({ project }) => project.organization === id);
      const items = all.map((one) => replies.organizationProject(one));
      return paginate(`/organizations/${id}/projects`, items, query);
    },
    'list-extended-access': ({ params, query }) => {
      if (params['user_id'] !== user.id) throw new Refusal(403, 'That is somebody else.');
      const path = `/users/${user.id}/extended-access`;
      const page = paginate(path, grants(query.get('filter[resource_type]')), query);
      const ids = (of: (grant: Grant) => string) => [...new Set(page.items.map(of))].join(',');
      const ref = (kind: string, given: string) => ({
        href: replies.href(`/ref/${kind}?in=${given}&sig=${signature(given)}`),
      });
      const projects = ids(({ resource_type: type, resource_id }) =>
        type === 'project' ? resource_id : '',
      );
      return {
        items: page.items,
        _links: {
          ...page._links,
          'ref:projects:0': ref('projects', projects),
          'ref:organizations:0': ref(
            'organizations',
            ids((grant) => grant.organization_id),
          ),
        },
      };
    },
    'get-refs-of-projects': ({ query }) =>
      refs(query, (id) => {
        const project = platform.projects.find((one) => one.project.id === id)?.project;
        if (project === undefined) return null;
        const { title, region, organization } = project;
        return { id, title, region, status: 'active', organization_id: organization };
      }),
    'get-refs-of-organizations': ({ query }) =>
      refs(query, (id) => {
        const one = organizations.find((organization) => organization.id === id);
        if (one === undefined) return null;
        const { type, name, label, owner_id } = one;
        return { id, type, name, label, owner_id };
      }),
  };

  function grants(type: string | null): Grant[] {
    const all = platform.projects.map(({ project: { id, organization, created_at } }) => ({
      user_id: user.id,
      resource_id: id,
      resource_type: 'project',
      organization_id: organization,
      permissions: ['admin'],
      granted_at: created_at,
      updated_at: created_at,
    }));
    return all.filter(({ resource_type }) => type === null || resource_type === type);
  }

  return {
    ...variableRoutes(platform, replies),
    ...mapValues(accounts, (route) => (request) => ({ status: 200, value: route(request) })),
    ...mapValues(reads, (route) => (request) => ({
      status: 200,
      value: route(request, stateOf(request)),
    })),
    ...mapValues(begins, (route) => (request) => ({
      status: 202,
      value: replies.accepted(route(request, stateOf(request))),
    })),
    'update-projects-settings': (request) => {
      const value = patchSettings(request, stateOf(request));
      return { status: value.code, value };
    },
  };

  function stateOf({ params }: RouteRequest): ProjectState {
    return platform.project(params['projectId'] ?? '');
  }
}

interface Grant {
  resource_id: string;
  resource_type: string;
  organization_id: string;
}

interface SettingsPatch {
  data_retention?: RetentionPatch;
}

/** Only the server can sign such links, so clients can't construct them. */
const signature = (given: string): string =>
  createHash('sha256').update(`of the mock: ${given}`).digest('hex').slice(0, 16);

function refs(query: URLSearchParams, one: (id: string) => object | null) {
  const given = query.get('in') ?? '';
  if (query.get('sig') !== signature(given)) throw new Refusal(400, 'sig is a required field');
  const ids = given.split(',').filter((id) => id !== '');
  return Object.fromEntries(ids.map((id) => [id, one(id)]));
}

function mapValues<A, B>(record: Record<string, A>, to: (value: A) => B): Record<string, B> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, to(value)]));
}
