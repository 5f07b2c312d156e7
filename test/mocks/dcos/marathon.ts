import type { Json, MarathonGroup } from './contract';

/** Marathon's default groups. */
export const SAMPLE_GROUPS: MarathonGroup = {
  id: '/',
  dependencies: [],
  apps: [{ id: '/hello', cmd: 'sleep 3600', cpus: 0.1, mem: 32, instances: 1 }],
  pods: [],
  groups: [
    {
      id: '/shop',
      dependencies: [],
      apps: [
        {
          id: '/shop/web',
          instances: 3,
          cpus: 0.5,
          mem: 256,
          container: { type: 'DOCKER', docker: { image: 'shop/web:1.4.2', network: 'BRIDGE' } },
          env: { DATABASE: 'db.shop.marathon.l4lb.thisdcos.directory:5432', MODE: 'production' },
          labels: { HAPROXY_0_VHOST: 'shop.example.com', team: 'storefront' },
          healthChecks: [{ protocol: 'HTTP', path: '/health', intervalSeconds: 10 }],
        },
        { id: '/shop/worker', cmd: './work --queue orders', instances: 2, cpus: 1, mem: 512 },
      ],
      pods: [
        {
          id: '/shop/cache',
          scaling: { kind: 'fixed', instances: 1 },
          containers: [{ name: 'redis', resources: { cpus: 0.2, mem: 128 } }],
        },
      ],
      groups: [],
    },
    {
      id: '/monitoring',
      dependencies: ['/shop'],
      apps: [{ id: '/monitoring/prometheus', instances: 1, cpus: 1, mem: 2048 }],
      pods: [],
      groups: [],
    },
  ],
};

/**
 * Builds the response of `GET /v2/groups`, with the fields that Marathon adds and those requested by `embed` (see
 * Marathon's groups.raml).
 *
 * @param all includes all optional fields, requested or not
 */
export function renderGroups(group: MarathonGroup, embed: readonly string[], all: boolean): Json {
  const isEmbedded = (what: string) =>
    all || embed.includes(`group.${what}`) || embed.includes(what.replace(/^apps/, 'app'));
  const when = new Date().toISOString();
  const renderGroup = (of: MarathonGroup): { [name: string]: Json } => {
    const { groups = [], apps = [], pods = [], ...own } = of;
    const fields = own as { [name: string]: Json };
    return {
      ...fields,
      version: when,
      enforceRole: fields['enforceRole'] ?? false,
      ...(isEmbedded('groups') ? { groups: groups.map(renderGroup) } : {}),
      ...(isEmbedded('apps') ? { apps: apps.map((app) => renderApp(app, isEmbedded, when)) } : {}),
      ...(isEmbedded('pods') ? { pods: pods.map((pod) => ({ ...pod, version: when })) } : {}),
    };
  };
  return renderGroup(group);
}

function renderApp(
  app: { id: string; [field: string]: Json },
  isEmbedded: (what: string) => boolean,
  when: string,
): Json {
  const instances = Number(app['instances'] ?? 1);
  return {
    ...app,
    version: when,
    versionInfo: { lastScalingAt: when, lastConfigChangeAt: when },
    ...(isEmbedded('apps.counts')
      ? {
          tasksStaged: 0,
          tasksRunning: instances,
          tasksHealthy: instances,
          tasksUnhealthy: 0,
        }
      : {}),
    ...(isEmbedded('apps.deployments') ? { deployments: [{ id: 'd7a1b6a0' }] } : {}),
    ...(isEmbedded('apps.tasks') ? { tasks: [{ id: `${app.id}.1`, host: '10.0.0.7' }] } : {}),
    ...(isEmbedded('apps.taskStats') ? { taskStats: { totalSummary: { stats: {} } } } : {}),
    ...(isEmbedded('apps.readiness') ? { readinessCheckResults: [{ ready: true }] } : {}),
    ...(isEmbedded('apps.lastTaskFailure')
      ? { lastTaskFailure: { appId: app.id, message: 'exit 1', timestamp: when } }
      : {}),
  };
}
