import { textToShownPart } from '../../../core/util/fileName';
import { hasCode, messageOf } from '../../../core/errors';
import type { Deployment } from '../api/apiSchemas';
import type { Ask, Container } from './containers';
import type { Database, Places } from './places';
import { databaseScript } from './placeScripts';

type Service = Pick<Deployment['services'][string], 'type'> &
  Partial<Deployment['services'][string]>;
/** A relationship in a container. */
type Route = Pick<Database, 'type' | 'host' | 'login'>;

/** What a server has reported about a login and a database. */
interface Access {
  route: Route;
  name: string;
  /** One of `LEVELS`. */
  level: string;
  /** Grows with the tables that the login may use or owns. */
  reach: number;
  /** The container's dump program is older than the server. */
  isOutdated: boolean;
}

const MYSQL_DUMPERS = ['mysqldump', 'mariadb-dump'];
/** By the platform's service types. Its `mysql` is MariaDB. */
const DATABASE_SERVICES = new Map<string, { type: Database['type']; programs: string[] }>([
  ['postgresql', { type: 'postgres', programs: ['pg_dump'] }],
  ['mariadb', { type: 'mariadb', programs: MYSQL_DUMPERS }],
  ['mysql', { type: 'mariadb', programs: MYSQL_DUMPERS }],
  ['oracle-mysql', { type: 'mysql', programs: MYSQL_DUMPERS }],
  ['mongodb', { type: 'mongodb', programs: ['mongodump'] }],
  ['mongodb-enterprise', { type: 'mongodb', programs: ['mongodump'] }],
]);
const WITHOUT_OWN_DATA = /^(varnish|memcached|chrome-headless|gotenberg|.*-replica):/;
/** Unlike their `-persistent` types, these lose their data at each restart. */
const EPHEMERAL = /^(redis|valkey):/;
/** The best comes first. With any other level, the database is only named. */
const LEVELS = ['owner', 'admin', 'reader'];

/** Adds the databases that any login can read, and names the other databases and services. */
export async function findDatabases(
  found: Places,
  deployment: Deployment,
  containers: readonly Container[],
  ask: Ask,
): Promise<void> {
  const services = new Map<string, Service>(Object.entries(deployment.services));
  for (const { service, type = 'unknown type' } of containers.flatMap((app) => app.relationships))
    if (!services.has(service) && !(service in deployment.webapps)) services.set(service, { type });
  const mounted = containers.flatMap(({ mounts }) =>
    Object.values(mounts).map(({ service }) => service),
  );
  for (const [name, service] of services) {
    if (WITHOUT_OWN_DATA.test(service.type) || (EPHEMERAL.test(service.type) && !service.disk))
      found.excluded.push(`service/${name}`);
    else if (!mounted.includes(name)) await addService(found, name, service, containers, ask);
  }
}

async function addService(
  { places, lacking, unreached }: Places,
  service: string,
  { type: serviceType, configuration }: Service,
  containers: readonly Container[],
  ask: Ask,
): Promise<void> {
  const serviceId = `service/${service}`;
  const lack = (id: string, detail: string) =>
    void lacking.push({ id, cause: 'notExported', detail });
  const known = DATABASE_SERVICES.get(serviceType.replace(/:.*/, ''));
  if (known === undefined) {
    lack(serviceId, serviceType);
    return;
  }
  const { type, programs } = known;
  const routes = containers.flatMap(({ host, relationships, programs: installed }) => {
    const canDump = programs.some((program) => installed.includes(program));
    const logins = relationships.filter((login) => login.service === service);
    return host ? logins.map((login) => ({ type, host, login, canDump })) : [];
  });
  const { schemas = [], databases = [] } = configuration ?? {};
  const defaults = routes.flatMap(({ login }) => (login.path ? [login.path] : []));
  const declared = routes.length > 0 ? [...new Set([...schemas, ...databases, ...defaults])] : [];
  // A container that has the programs can also use the logins of those that lack them.
  const usable = routes.filter(({ canDump }) => canDump);
  const borrowed = usable.flatMap(({ host }) =>
    routes.flatMap((route) => (route.canDump ? [] : { ...route, host })),
  );
  const { accesses, problem } = await tryLogins([...usable, ...borrowed], declared, ask);
  const names = new Set([...declared, ...accesses.map(({ name }) => name)]);
  const cause = usable.length > 0 ? 'no relationship can dump it' : `its apps lack ${programs[0]}`;
  for (const name of names) {
    const id = `dump/${service}/${textToShownPart(name)}`;
    const own = accesses.filter((access) => access.name === name);
    const best = bestAccess(own, configuration);
    if (best === undefined) {
      const isRefused = declared.includes(name) && own.some(({ level }) => level === 'failed');
      if (problem === undefined && !isRefused) lack(id, cause);
      else unreached.push({ id, problem: problem ?? `Could not connect to ${id}.` });
      continue;
    }
    const isAdmin = best.level !== 'reader';
    places.push({ ...best.route, id, name, isAdmin });
    if (!isAdmin && programs === MYSQL_DUMPERS)
      lack(id, 'its routines, triggers and events need an admin endpoint');
  }
  if (problem === undefined) {
    if (names.size === 0)
      lack(serviceId, routes.length > 0 ? cause : 'no app has a relationship to it');
  } else if (names.size === 0) unreached.push({ id: serviceId, problem });
  else if (accesses.length > 0)
    lacking.push({ id: serviceId, cause: 'notExported', detail: 'a login has failed', problem });
}

/** Tries each login in one container after the other, until it works. `problem` is about those that never did. */
async function tryLogins(routes: readonly Route[], declared: readonly string[], ask: Ask) {
  const accesses: Access[] = [];
  const working = new Set<string>();
  const problems = new Map<string, string>();
  for (const route of routes) {
    const { service, host, port, username, path } = route.login;
    const key = JSON.stringify([host, port, username, path]);
    if (working.has(key)) continue;
    const script = databaseScript({ ...route, name: path ?? '', isAdmin: false }, 'list', declared);
    try {
      const output = await ask({ host: route.host, script, purpose: `log in to ${service}` });
      const lines = output.split('\n').map((line) => line.split('\t'));
      const isOutdated = lines.some(([word]) => word === 'outdated');
      for (const [level = '', reach, name] of lines)
        if (name) accesses.push({ route, name, level, reach: Number(reach), isOutdated });
      problems.delete(key);
      if (!isOutdated) working.add(key);
    } catch (error) {
      if (!hasCode(error, 'upsun.commandFailed')) throw error;
      problems.set(key, messageOf(error));
    }
  }
  return { accesses, problem: [...problems.values()].at(0) };
}

/** In an empty database, logins can look alike. The deployment then decides which becomes the owner of the tables. */
function bestAccess(
  accesses: readonly Access[],
  configuration: Service['configuration'],
): Access | undefined {
  const isCalledAdmin = ({ route, name }: Access) =>
    configuration?.endpoints[route.login.rel ?? '']?.privileges?.[name] === 'admin';
  return accesses
    .filter(({ level }) => LEVELS.includes(level))
    .sort(
      (a, b) =>
        Number(a.isOutdated) - Number(b.isOutdated) ||
        LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level) ||
        b.reach - a.reach ||
        Number(isCalledAdmin(b)) - Number(isCalledAdmin(a)),
    )[0];
}
