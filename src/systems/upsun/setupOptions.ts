import type * as z from 'zod';
import { defined } from '../../core/util/defined';
import type { RunContext, SetupOption } from '../../core/ports';
import { httpErrors } from '../shared/http/httpErrors';
import type { UpsunApi } from './api/upsunApi';
import type { UpsunConnections } from './api/connections';
import { describeEnvironment } from './environments/environments';
import { upsunErrors } from './errors';
import { encodePath } from './api/links';
import {
  accessSchema,
  meSchema,
  organisationProjectsSchema,
  organisationsSchema,
  referencesSchema,
} from './api/apiSchemas';

/** The maximum page size, according to the API specification. */
const PAGE_SIZE_QUERY = 'page%5Bsize%5D=100';
/** Protects against endless pagination. */
const MAX_PAGES = 200;
/** The limits for all responses of one list together. */
const MAX_LIST_CHARS = 64 << 20;
const LIST_TIMEOUT_MS = 300_000;

type ListApi = Pick<UpsunApi, 'where' | 'path' | 'get'>;

/**
 * Lists the choices for *Add Cluster*: organisations, the projects of an organisation or user, or the environments of a
 * project.
 *
 * @throws the API's errors; `upsun.badConnection` for environments without a project
 */
export async function listSetupOptions(
  upsun: UpsunConnections,
  field: string,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<SetupOption[]> {
  const api = await upsun.api();
  const { organization } = upsun.connection;
  switch (field) {
    case 'organization':
      return uniqueSortedByLabel(await listOrganisations(withListLimits(api), signal));
    case 'project':
      return uniqueSortedByLabel(
        organization === undefined
          ? await listUserProjects(withListLimits(api), signal)
          : await listOrganisationProjects(withListLimits(api), organization, signal),
      );
    case 'environments':
      return (await api.environments(signal)).map((environment) => ({
        value: environment.id,
        label: environment.id,
        description: describeEnvironment(environment),
      }));
    default:
      return [];
  }
}

/** Limits the size and time of all responses together. */
function withListLimits(api: UpsunApi): ListApi {
  const { where } = api;
  const timeout = AbortSignal.timeout(LIST_TIMEOUT_MS);
  let length = 0;
  return {
    where,
    path: (href) => api.path(href),
    async get(path, schema, purpose, signal) {
      const requestText = `${where} was asked to ${purpose}`;
      const next = 'Try again, or set `project` to the ID of the project in the configuration.';
      const value = await api
        .get(path, schema, purpose, AbortSignal.any([signal, timeout]))
        .catch((error: unknown) => {
          if (signal.aborted || !timeout.aborted) throw error;
          const message = `${requestText}, but did not finish within ${LIST_TIMEOUT_MS / 60_000} minutes.`;
          throw httpErrors.timeout({ message, next });
        });
      length += JSON.stringify(value).length;
      if (length <= MAX_LIST_CHARS) return value;
      const message = `${requestText}, but its result is larger than ${MAX_LIST_CHARS >> 20} MiB.`;
      throw httpErrors.tooLarge({ message, next });
    },
  };
}

async function listOrganisations(api: ListApi, signal: AbortSignal): Promise<SetupOption[]> {
  const purpose = 'list the organisations';
  const items = await readAllPages(
    api,
    `/organizations?${PAGE_SIZE_QUERY}`,
    organisationsSchema,
    purpose,
    signal,
  );
  return items.map(({ id, label, name }) => ({
    value: id,
    label: label ?? name ?? id,
    ...defined({ description: name }),
  }));
}

async function listOrganisationProjects(
  api: ListApi,
  organisation: string,
  signal: AbortSignal,
): Promise<SetupOption[]> {
  const path = `${encodePath('organizations', organisation)}/projects?${PAGE_SIZE_QUERY}`;
  const purpose = 'list the projects of the organisation';
  const items = await readAllPages(api, path, organisationProjectsSchema, purpose, signal);
  return items.map(({ id, title, region, status }) =>
    projectOption(id, title, [region, status === 'active' ? undefined : status]),
  );
}

/** Lists all projects that the user can see, in any organisation. Their titles are read from links in the response. */
async function listUserProjects(api: ListApi, signal: AbortSignal): Promise<SetupOption[]> {
  const me = await api.get('/users/me', meSchema, 'show the user of the API token', signal);
  const path = `${encodePath('users', me.id)}/extended-access?filter%5Bresource_type%5D=project`;
  const purpose = 'list what the user can see';
  const ids = new Set<string>();
  const projects = new Map<string, { title?: string | undefined; region?: string | undefined }>();
  for await (const page of eachPage(api, path, accessSchema, purpose, signal)) {
    for (const { resource_id: id } of page.items) ids.add(id);
    const links = Object.entries(page._links).filter(([name]) => name.startsWith('ref:projects:'));
    for (const [, href] of links) {
      const references = await api.get(
        api.path(href),
        referencesSchema,
        'list the names of the projects',
        signal,
      );
      for (const project of Object.values(references)) {
        if (project !== null) projects.set(project.id, project);
      }
    }
  }
  return [...ids].map((id) =>
    projectOption(id, projects.get(id)?.title, [projects.get(id)?.region]),
  );
}

function projectOption(
  id: string,
  title: string | undefined,
  more: readonly (string | undefined)[],
): SetupOption {
  const words = [id, ...more.filter((word) => word !== undefined && word !== '')];
  return { value: id, label: title ?? id, description: words.join(', ') };
}

/** Sorts and removes duplicates. A list that changes while its pages are read can contain an item twice. */
function uniqueSortedByLabel(options: SetupOption[]): SetupOption[] {
  const unique = new Map(options.map((one) => [one.value, one]));
  return [...unique.values()].sort((a, b) => a.label.localeCompare(b.label, 'en'));
}

type Paged = z.ZodType<{ items: unknown[]; _links: Readonly<Record<string, string>> }>;

async function readAllPages<T extends Paged>(
  api: ListApi,
  path: string,
  schema: T,
  purpose: string,
  signal: AbortSignal,
): Promise<z.infer<T>['items']> {
  const items: unknown[][] = [];
  for await (const page of eachPage(api, path, schema, purpose, signal)) items.push(page.items);
  return items.flat();
}

/** Yields the pages by following their `next` links, because only the API can create cursors. */
async function* eachPage<T extends Paged>(
  api: ListApi,
  path: string,
  schema: T,
  purpose: string,
  signal: AbortSignal,
): AsyncGenerator<z.infer<T>> {
  const seen = new Set<string>();
  let next: string | undefined = path;
  while (next !== undefined) {
    seen.add(next);
    const page: z.infer<T> = await api.get(next, schema, purpose, signal);
    yield page;
    const href: string | undefined = page._links['next'];
    next = href === undefined ? undefined : api.path(href);
    if (next !== undefined && (seen.has(next) || seen.size >= MAX_PAGES)) {
      throw upsunErrors.notApi({
        message: `${api.where} was asked to ${purpose}, but its result has too many pages.`,
      });
    }
  }
}
