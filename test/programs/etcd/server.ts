import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makeAuthority } from '../authority';
import { ensureProgramsFromCondaForge } from '../condaForge';
import { temporaryFolder } from '../folders';
import { ensureEtcd } from '../kubernetes/programs';
import { noLog } from '../log';
import { freePorts } from '../ports';
import { run, type RunningProcess, startProcess } from '../processes';
import { waitFor } from '../wait';

export const ETCD_VERSIONS = ['3.4', '3.5'] as const;

interface EtcdOptions {
  version?: (typeof ETCD_VERSIONS)[number];
  members?: number;
  /** Also demands a client certificate. */
  tls?: boolean;
  args?: readonly string[];
  /** False: the client address serves only gRPC, as in k3s and RKE2. */
  metrics?: boolean;
}

export type RunningEtcd = Awaited<ReturnType<typeof startEtcd>>;

export const ensureOldEtcd = (): Promise<string> =>
  ensureProgramsFromCondaForge(['etcd', 'etcdctl'], ['etcd=3.4.16']);

export async function startEtcd({
  version = '3.5',
  members = 1,
  tls,
  args = [],
  metrics = true,
}: EtcdOptions = {}) {
  const programs = version === '3.5' ? dirname(await ensureEtcd()) : await ensureOldEtcd();
  const { path: folder, remove } = await temporaryFolder('etcd');
  const authority = tls ? await makeAuthority(folder, [], noLog) : undefined;
  const pair = await authority?.issue('root');
  const files = authority &&
    pair && { caFile: authority.caFile, clientCert: pair.certFile, clientKey: pair.keyFile };
  const addresses = (await freePorts(members)).map(
    (port) => `${tls ? 'https' : 'http'}://127.0.0.1:${port}`,
  );
  const peers = (await freePorts(members)).map((port) => `http://127.0.0.1:${port}`);
  const pages = metrics ? [] : await freePorts(members);
  const env: Record<string, string> = {
    PATH: `${programs}:${process.env['PATH'] ?? ''}`,
    ETCDCTL_ENDPOINTS: addresses[0] ?? '',
    ETCDCTL_COMMAND_TIMEOUT: '120s',
    ETCDCTL_DIAL_TIMEOUT: '60s',
    ...(files && {
      ETCDCTL_CACERT: files.caFile,
      ETCDCTL_CERT: files.clientCert,
      ETCDCTL_KEY: files.clientKey,
    }),
  };
  const etcdctl = (words: readonly string[], input = '') =>
    run(join(programs, 'etcdctl'), words, { env, input });
  const homeOf = (member: number) => join(folder, `m${member}`);
  let running: RunningProcess[] = [];
  const start = async () => {
    running = addresses.map((address, at) =>
      startProcess(
        join(programs, 'etcd'),
        [
          ...['--name', `m${at}`, '--data-dir', join(homeOf(at), 'data')],
          ...['--listen-client-urls', address, '--advertise-client-urls', address],
          ...[
            '--listen-peer-urls',
            peers[at] ?? '',
            '--initial-advertise-peer-urls',
            peers[at] ?? '',
          ],
          ...['--initial-cluster', peers.map((peer, one) => `m${one}=${peer}`).join()],
          ...(files
            ? [
                '--cert-file',
                files.clientCert,
                '--key-file',
                files.clientKey,
                '--trusted-ca-file',
                files.caFile,
                '--client-cert-auth',
              ]
            : []),
          ...(metrics ? [] : ['--listen-client-http-urls', `http://127.0.0.1:${pages[at]}`]),
          ...args,
        ],
        { stopTimeoutMs: 1000 },
      ),
    );
    const isReady = async () =>
      !(await etcdctl(['member', 'list'])).includes('unstarted') || undefined;
    await waitFor('etcd', isReady, {
      timeoutMs: 180_000,
      giveUp: () => running.find((one) => one.ended())?.output(),
    });
    await waitFor('a leader', () => etcdctl(['alarm', 'list']).then(() => true), {
      timeoutMs: 180_000,
    });
  };
  const stopMembers = (from = 0) => Promise.all(running.slice(from).map((one) => one.stop()));
  await start();
  return {
    folder,
    programs,
    addresses,
    env,
    etcdctl,
    start,
    stopMembers,
    /** Contains the member's folder `data`. */
    homeOf,
    /** For the configuration. */
    fields: { address: addresses, ...files },
    /** Each key with its value and its revision, in base64. */
    async listing(): Promise<string[]> {
      const { kvs = [] } = JSON.parse(await etcdctl(['get', '--prefix', '', '-w', 'json'])) as {
        kvs?: { key: string; value?: string; mod_revision: number }[];
      };
      return kvs
        .map(({ key, value = '', mod_revision: revision }) => `${key} ${value} ${revision}`)
        .sort();
    },
    async snapshot(): Promise<Buffer> {
      await etcdctl(['snapshot', 'save', join(folder, 'saved.db')]);
      return readFile(join(folder, 'saved.db'));
    },
    stop: () => stopMembers().then(remove),
  };
}
