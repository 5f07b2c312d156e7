import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { startUcpApi } from '../mocks/ucp/apiServer';
import { installUcp } from '../mocks/ucp/image';
import { type RunningEngine, startEngine } from '../programs/docker/engine';
import type { Log } from '../programs/log';
import { startRelay } from '../programs/relay';
import { daysAgo, inThePast } from '../support/history/pastCluster';
import type { SampleCluster } from './sampleCluster';

const IMAGE = 'sandbox/busybox:1';
const UCP_VERSION = '3.8.1';
const CONTROLLER_PORT = 443;

const stack = `version: "3.8"
services:
  web:
    image: ${IMAGE}
    command: ["sh", "-c", "while true; do date > /data/last-seen; sleep 5; done"]
    environment:
      STAGE: production
    networks: [front]
    configs: [settings]
    secrets: [api-key]
    volumes: ["data:/data"]
    deploy:
      replicas: 2
      labels: { team: shop }
  nightly:
    image: ${IMAGE}
    command: ["sleep", "86400"]
    volumes: ["reports:/reports"]
    deploy:
      placement: { constraints: ["node.labels.disk == ssd"] }
networks:
  front: {}
volumes:
  data: {}
  reports: {}
configs:
  settings: { file: ./settings.ini }
secrets:
  api-key: { file: ./api-key }
`;

/**
 * Starts a private single-node swarm with a small stack.
 *
 * @throws MissingPart if Docker can't run here
 */
export async function startSwarmCluster(log: Log): Promise<SampleCluster> {
  const engine = await startEngine({ hostname: 'node1', log });
  try {
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    await engine.docker('node', 'update', '--label-add', 'disk=ssd', engine.hostname);
    await engine.importBusybox(IMAGE);
    await fillVolume(engine);
    const file = (name: string) => join(engine.folder, name);
    await writeFile(file('stack.yaml'), stack);
    await writeFile(file('settings.ini'), 'log-level = info\nregion = eu-west\n');
    await writeFile(file('api-key'), 'not a real key\n');
    await engine.docker(
      'stack',
      'deploy',
      '--resolve-image',
      'never',
      '-c',
      file('stack.yaml'),
      'shop',
    );
  } catch (error) {
    await engine.stop();
    throw error;
  }
  const entry = { system: 'swarm', host: engine.host };
  const update = (...args: string[]) =>
    engine.docker('service', 'update', '--detach', '--no-resolve-image', ...args);
  return {
    name: 'swarm',
    entry,
    address: engine.host,
    env: {},
    // Its backups lack a volume that is now selected, so the swarm is at risk until it is backed up.
    addHistory: (target) =>
      inThePast(target, { ...entry, excludeVolumes: ['shop_reports'] }, async (swarm) => {
        const first = await swarm.backUp(daysAgo(26.3), { label: 'first-deployment' });
        // The sample is not encrypted, so the value of its secret is left out.
        await swarm.acknowledge(first);
        await update('--label-add', 'release=4.2', 'shop_web');
        await swarm.backUp(daysAgo(5));
        await update('--label-add', 'team=reports', 'shop_nightly');
        await swarm.backUp(daysAgo(4));
        await update('--replicas', '3', 'shop_web');
      }),
    stop: engine.stop,
  };
}

/**
 * Starts the UCP mock on an engine of its own, and the mock of its HTTP API.
 *
 * @throws MissingPart if Docker can't run here
 */
export async function startUcpMockCluster(log: Log): Promise<SampleCluster> {
  const engine = await startEngine({ hostname: 'manager1', log });
  const stops = [engine.stop];
  const stop = async () => {
    for (const step of stops.splice(0).reverse())
      await step().catch((error: unknown) => log(String(error)));
  };
  try {
    // A restore checks the controller at the manager's swarm address. The editor can't reach the engine's network, so
    // the manager gets a loopback address that is relayed. It is random, because several sandboxes may run.
    const address = `127.199.${randomInt(256)}.${randomInt(1, 255)}`;
    await engine.docker('swarm', 'init', '--advertise-addr', address, '--listen-addr', address);
    await installUcp(engine, UCP_VERSION, { sans: ['ucp.example.com'] });
    const api = await startUcpApi({
      folder: join(engine.folder, 'api'),
      version: UCP_VERSION,
      engine,
    });
    stops.push(() => api.close());
    // The controller is expected at the same port as the API.
    const controller = { address, port: Number(new URL(api.address).port) };
    await requireFreePort(controller);
    const inside = { address, port: CONTROLLER_PORT, network: engine.node.pid };
    const relay = await startRelay(engine.folder, controller, inside, log);
    stops.push(relay.stop);
    const apiFolder = join(engine.folder, 'backups');
    await mkdir(apiFolder);
    // UCP writes its backups as the user "nobody".
    await chmod(apiFolder, 0o777);
    const entry = {
      system: 'ucp',
      host: engine.host,
      apiAddress: api.address,
      apiCaFile: api.caFile,
      apiUser: api.admin.user,
      apiPassword: { env: 'UCP_MOCK_PASSWORD' },
      apiFolder,
      encryption: { passphrase: { env: 'UCP_MOCK_PASSPHRASE' } },
    };
    return {
      name: 'ucp-mock',
      entry,
      address: engine.host,
      env: {
        UCP_MOCK_PASSPHRASE: randomBytes(16).toString('hex'),
        UCP_MOCK_PASSWORD: api.admin.password,
      },
      // UCP dates the files in its backup itself, so its only backup is from today.
      addHistory: (target) =>
        inThePast(target, entry, async (ucp) => {
          await ucp.backUp(new Date(), { label: 'before-upgrade' });
        }),
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Throws if another program listens there, so that it is not mistaken for the controller. */
async function requireFreePort({
  address,
  port,
}: {
  address: string;
  port: number;
}): Promise<void> {
  const server = createServer().listen(port, address);
  await once(server, 'listening');
  await once(server.close(), 'close');
}

/** Creates a volume outside the stack, with files of several owners and modes. */
async function fillVolume(engine: RunningEngine): Promise<void> {
  const script = [
    'mkdir -p /v/invoices/2026 /v/logs',
    'for i in $(seq 1 200); do echo "invoice $i" > /v/invoices/2026/$i.txt; done',
    'dd if=/dev/urandom of=/v/logs/archive.bin bs=1M count=8 2>/dev/null',
    'chown -R 1000:1000 /v/invoices; chmod 600 /v/logs/archive.bin; ln -s logs/archive.bin /v/latest',
  ].join('; ');
  await engine.docker(
    'run',
    '--rm',
    '--network',
    'none',
    '-v',
    'archive:/v',
    IMAGE,
    'sh',
    '-c',
    script,
  );
}
