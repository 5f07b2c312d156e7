import type { App, Deployment, Mount } from '../../mocks/upsun/model';
import { DATABASE_SERVICES, type UpsunDatabase } from './services';

type Mounts = Record<string, Mount>;

/** What a project's code declares. */
export interface UpsunLayout {
  /** Default: none. */
  databases?: readonly UpsunDatabase[];
  /** Of each SQL service. Default: only `main`, and the service has no configuration. */
  schemas?: readonly string[];
  /** The mounts of each application. Default: `app`, with `public/uploads` and `private`. */
  apps?: Record<string, Mounts>;
  /** The mounts of each worker, by `APP--WORKER`. Only those with a `service` are shared. */
  workers?: Record<string, Mounts>;
  /** The types of services that are only declared, by name: `{ cache: 'redis:7.2' }`. */
  otherServices?: Record<string, string>;
  /** The services to which no application has a relationship. */
  unrelated?: readonly string[];
}

const MOUNTS: Mounts = {
  '/public/uploads': { source: 'storage', source_path: 'uploads' },
  private: { source: 'storage', source_path: 'private' },
};

function configurationOf(name: UpsunDatabase, schemas: readonly string[] | undefined) {
  if (schemas === undefined || name === 'mongodb') return {};
  const word = name === 'postgresql' ? 'database' : 'schema';
  const privileges = Object.fromEntries(schemas.map((schema) => [schema, 'admin']));
  const endpoint = { [`default_${word}`]: schemas[0], privileges };
  return { [`${word}s`]: schemas, endpoints: { [DATABASE_SERVICES[name].endpoint]: endpoint } };
}

export function schemasOf({ services }: Deployment, service: string): string[] {
  const { schemas, databases } = services[service]?.configuration ?? {};
  return (schemas ?? databases ?? ['main']) as string[];
}

export function deploymentOf(layout: UpsunLayout): Deployment {
  const services: Deployment['services'] = {};
  const relationships: App['relationships'] = {};
  const add = (service: string, type: string, endpoint: string, configuration = {}): void => {
    services[service] = { type, configuration };
    if (!layout.unrelated?.includes(service)) relationships[service] = { service, endpoint };
  };
  for (const name of layout.databases ?? []) {
    const { type, endpoint } = DATABASE_SERVICES[name];
    add(name, type, endpoint, configurationOf(name, layout.schemas));
  }
  for (const [name, type] of Object.entries(layout.otherServices ?? {})) {
    add(name, type, type.replace(/[-:].*/, ''));
  }
  const apps = (all: Record<string, Mounts>): Record<string, App> =>
    Object.fromEntries(
      Object.entries(all).map(([name, mounts]) => [
        name,
        structuredClone({ name, type: 'php:8.4', mounts, relationships }),
      ]),
    );
  return {
    webapps: apps(layout.apps ?? { app: MOUNTS }),
    workers: apps(layout.workers ?? {}),
    services,
  };
}
