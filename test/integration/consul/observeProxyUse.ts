import { execFile } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { createConsulAdapter } from '../../../src/systems/consul/adapter';
import { startProxy, type TestProxy } from '../../support/httpProxy';
import { context } from './support';

// A program for a network namespace without any route, in which a direct connection fails at once. It reads a list of
// environments, and prints for each what two proxies saw of Consul's own tool and of the adapter.

type Environment = Record<string, string>;

function runConsul(program: string, env: Environment): Promise<unknown> {
  return new Promise((resolve) => execFile(program, ['catalog', 'datacenters'], { env }, resolve));
}

async function runAdapter(env: Environment): Promise<void> {
  const cluster = { name: 'prod', system: 'consul', connection: {}, secrets: {} };
  const adapter = createConsulAdapter(cluster, env);
  await adapter.status(context()).catch(() => undefined);
  await adapter.close();
}

/** Returns the first request that a proxy got, without its path. */
async function observe(work: (env: Environment) => Promise<unknown>, template: Environment) {
  const a = await startProxy();
  const b = await startProxy();
  a.refusal = b.refusal = 403;
  const env = JSON.stringify(template).replaceAll('{a}', a.host).replaceAll('{b}', b.host);
  await work(JSON.parse(env) as Environment);
  await Promise.all([a.close(), b.close()]);
  const seenBy = (name: string, { requests: [first], logins }: TestProxy) =>
    first && [name, first.replace(/\/v1\/.*/, ''), ...logins.slice(0, 1)].join(' ');
  return seenBy('a', a) ?? seenBy('b', b) ?? 'direct';
}

async function main(program: string): Promise<void> {
  const seen = { consul: [] as string[], adapter: [] as string[] };
  for (const template of JSON.parse(await text(process.stdin)) as Environment[]) {
    seen.consul.push(await observe((env) => runConsul(program, env), template));
    seen.adapter.push(await observe(runAdapter, template));
  }
  process.stdout.write(JSON.stringify(seen));
}

void main(process.argv[2] ?? 'consul');
