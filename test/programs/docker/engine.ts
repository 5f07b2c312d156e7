import { readFile, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { testsAllCrashes } from '../../support/crash/points';
import { makeBusyboxImage, makeEmptyTar } from './images';
import { joinLabNetwork } from './labNetwork';
import { cgroupOf, markOwner, removeCgroups, sweepLeftovers } from './leftovers';
import { type LabNode, makeFolders, makeNode, runInNode } from './labNode';
import { type EngineRelease, chosenRelease, ensureEnginePrograms } from './binaries';
import { type EngineCertificates, makeEngineCertificates } from './certificates';
import { temporaryFolder } from '../folders';
import { httpRequest } from '../http';
import { listensAtPath, listensOnPort } from '../listening';
import { type Log, noLog } from '../log';
import { freePort } from '../ports';
import { type RunningProcess, run, startProcess } from '../processes';
import { waitFor } from '../wait';

export type ImageStore = 'classic' | 'containerd';

export interface EngineOptions {
  /** The node's name in a swarm. Default: a random name. */
  hostname?: string;
  /** Also listens on a port of 127.0.0.1. `tls` requires a client certificate from the engine's own CA. */
  tcp?: 'plain' | 'tls';
  /**
   * Further names for the TLS certificate, such as `DNS:engine.test`. It always has 127.0.0.1, localhost and the
   * engine's own name.
   */
  tlsNames?: readonly string[];
  /** Default: `classic`. `containerd` is the default from Engine 29 on, and needs the newest release. */
  imageStore?: ImageStore;
  /** Default: CLUSTER_BACKUP_TEST_ENGINE, or else the installed release. */
  release?: EngineRelease;
  /** Further arguments of dockerd. */
  args?: readonly string[];
  log?: Log;
}

/** A private Docker engine, isolated from this machine's network, engines and mounts. */
export interface RunningEngine {
  /** Path of its unix socket. */
  readonly socket: string;
  /** `unix://` and the socket's path. */
  readonly host: string;
  /** The IP address for other engines of this process. This process itself can't reach it. */
  readonly address: string;
  readonly hostname: string;
  readonly dataRoot: string;
  /** A folder that is deleted with the engine. */
  readonly folder: string;
  /** Path of dockerd. */
  readonly program: string;
  /** Path of the docker command line. */
  readonly cli: string;
  readonly version: () => string;
  /** The port on 127.0.0.1, if the `tcp` option is set. */
  readonly port: number | undefined;
  readonly tls: EngineCertificates | undefined;
  /** Returns the process ID of dockerd, if it is running. */
  readonly pid: () => number | undefined;
  /** The engine's namespaces, for starting other programs in them. */
  readonly node: LabNode;
  /** Returns the latest output of dockerd. */
  readonly output: () => string;
  /** Kills dockerd, as in a crash. Its containers keep running until it starts again. */
  readonly kill: () => Promise<void>;
  /** Stops dockerd and its containers gracefully. */
  readonly stopDaemon: () => Promise<void>;
  /** Starts dockerd again on the same data. */
  readonly startDaemon: () => Promise<void>;
  /** Suspends dockerd to simulate a hang. `false` resumes it. */
  readonly freeze: (frozen: boolean) => void;
  /** Connects or disconnects the engine's network. */
  readonly setCable: (up: boolean) => Promise<void>;
  /** Runs the docker command line against this engine, and returns its output. */
  readonly docker: (...args: string[]) => Promise<string>;
  /** Makes an image with a shell, tar and the like. */
  readonly importBusybox: (name: string) => Promise<void>;
  /** Makes an image with nothing in it. */
  readonly importEmpty: (name: string) => Promise<void>;
  /** Stops all processes of the engine and deletes its files. */
  readonly stop: () => Promise<void>;
}

/**
 * runc compiles the seccomp filter again for each container and each `exec`. The installed release and the full trials
 * keep the filter.
 */
const QUICK_ARGS = ['--seccomp-profile=unconfined', '--ip6tables=false'];

const startTimeoutMs = 120_000;
let leftoverCleanup: Promise<void> | undefined;

/** Starts a private dockerd and waits until it responds. Needs Linux and root. */
export async function startEngine(options: EngineOptions = {}): Promise<RunningEngine> {
  const log = options.log ?? noLog;
  const { imageStore = 'classic' } = options;
  const release = options.release ?? (imageStore === 'containerd' ? 'newest' : chosenRelease());
  const programs = await ensureEnginePrograms(release, log);
  // Failing to remove another process's leftovers is no error: the next process tries again.
  await (leftoverCleanup ??= sweepLeftovers().catch((error: unknown) =>
    log(`Left over: ${String(error)}`),
  ));
  const folder = await temporaryFolder('engine');
  await markOwner(folder.path);
  const [dataRoot = '', execRoot = '', config = ''] = await makeFolders(
    folder.path,
    'data',
    'exec',
    'config',
  );
  const node = await makeNode(options.hostname);
  const lab = await joinLabNetwork();
  const plug = await lab.plugIn(node.pid);
  const socket = join(folder.path, 'docker.sock');
  // The guard of a pause mounts the default socket, which must be this engine's and never the developer's.
  await runInNode(
    node,
    'sh',
    '-ec',
    'mount -t tmpfs -o mode=755 none /run; mkdir /run/sshd; ln -s "$0" /run/docker.sock',
    socket,
  );
  const pidFile = join(folder.path, 'docker.pid');
  const tls =
    options.tcp === 'tls'
      ? await makeEngineCertificates(
          folder.path,
          [
            'IP:127.0.0.1',
            `IP:${plug.address}`,
            'DNS:localhost',
            `DNS:${node.hostname}`,
            ...(options.tlsNames ?? []),
          ],
          log,
        )
      : undefined;
  const port = options.tcp === undefined ? undefined : await freePort();
  const args = [
    '--data-root',
    dataRoot,
    '--exec-root',
    execRoot,
    '-p',
    pidFile,
    '-H',
    `unix://${socket}`,
    ...(await storageArguments(imageStore)),
    '--exec-opt',
    'native.cgroupdriver=cgroupfs',
    '--cgroup-parent',
    `/${cgroupOf(folder.path)}`,
    // No traffic enters or leaves the lab network, and setting up the rules takes a third of the start time.
    '--userland-proxy=false',
    '--iptables=false',
    '--shutdown-timeout',
    '3',
    ...(release === 'newest' && !testsAllCrashes() ? QUICK_ARGS : []),
    ...(tls ? tlsArguments(tls) : []),
    ...(options.args ?? []),
  ];
  const forwarders =
    port === undefined ? [] : forwardPort(node, folder.path, port, tls ? undefined : socket);
  let daemon: { process: RunningProcess; pid: number } | undefined;
  let lastOutput = '';
  let version = '';

  const docker = (...dockerArgs: string[]): Promise<string> =>
    run(programs.cli, ['--host', `unix://${socket}`, ...dockerArgs], {
      env: { PATH: process.env['PATH'], HOME: config, DOCKER_CONFIG: config },
    });

  /** Sends a request directly to the engine's socket. */
  const requestEngine = async (method: string, path: string, body?: Buffer): Promise<string> => {
    const options = { socketPath: socket, method, timeout: 60_000, ...(body && { body }) };
    const answer = await httpRequest(`http://engine${path}`, options);
    const text = answer.body.toString();
    // An error that occurs after the response has started is reported in its body.
    if (answer.status < 300 && !text.includes('"errorDetail"')) return text;
    throw new Error(`${method} ${path}: ${answer.status} ${text}`);
  };

  const engine: RunningEngine = {
    socket,
    host: `unix://${socket}`,
    address: plug.address,
    hostname: node.hostname,
    dataRoot,
    folder: folder.path,
    program: programs.dockerd,
    cli: programs.cli,
    version: () => version,
    port,
    tls,
    node,
    pid: () => (daemon?.process.ended() === false ? daemon.pid : undefined),
    output: () => daemon?.process.output() ?? lastOutput,
    kill: () => end('SIGKILL'),
    stopDaemon: () => end('SIGTERM'),
    startDaemon: async () => {
      if (engine.pid() !== undefined) return;
      const started = await node.start(programs.dockerd, args, { PATH: programs.path });
      daemon = started;
      await waitFor(
        'dockerd to answer',
        async () => {
          version =
            /"Version":"(\d+\.\d+\.\d+)/.exec(await requestEngine('GET', '/version'))?.[1] ?? '';
          return true;
        },
        {
          timeoutMs: startTimeoutMs,
          everyMs: 20,
          giveUp: () =>
            started.process.ended()
              ? `it ended:\n${started.process.output().slice(-4000)}`
              : undefined,
        },
      );
    },
    freeze,
    setCable: (up) => lab.setCable(plug.cable, up),
    docker,
    importBusybox: async (name) => {
      const image = await makeBusyboxImage(name, folder.path, log);
      // An engine may respond and close the connection before it has read everything. Docker's own client tolerates
      // that.
      await requestEngine('POST', '/images/load?quiet=1', await readFile(image)).catch(() =>
        docker('load', '--input', image),
      );
    },
    importEmpty: async (name) => {
      await docker('import', '--change', 'CMD ["/nothing"]', await makeEmptyTar(folder.path), name);
    },
    stop: async () => {
      await Promise.all(forwarders.map((forwarder) => forwarder.stop('SIGKILL')));
      freeze(false);
      // Stopping the node's first process also ends dockerd, the shims, the containers and their mounts.
      await node.stop();
      await daemon?.process.end;
      await lab.leave();
      await folder.remove();
      await removeCgroups(folder.path);
    },
  };

  function freeze(frozen: boolean): void {
    const pid = engine.pid();
    if (daemon === undefined || pid === undefined) return;
    // The parent process (nsenter) suspends itself with dockerd, and would not notice its exit.
    for (const each of frozen ? [pid] : [daemon.process.pid, pid]) {
      try {
        process.kill(each, frozen ? 'SIGSTOP' : 'SIGCONT');
      } catch {
        // The process has just exited.
      }
    }
  }

  const end = async (signal: NodeJS.Signals): Promise<void> => {
    const pid = engine.pid();
    if (daemon === undefined || pid === undefined) return;
    process.kill(pid, signal);
    freeze(false);
    await daemon.process.end;
    lastOutput = daemon.process.output();
    daemon = undefined;
  };

  try {
    await engine.startDaemon();
    if (port !== undefined) {
      const isReady = async (): Promise<true | undefined> =>
        ((await listensOnPort(port)) &&
          (tls === undefined || (await listensAtPath(bridgeSocketIn(folder.path), node.pid)))) ||
        undefined;
      await waitFor('the port of the engine', isReady, {
        timeoutMs: 60_000,
        everyMs: 20,
        giveUp: () => forwarders.find((forwarder) => forwarder.ended())?.output(),
      });
    }
  } catch (error) {
    await engine.stop();
    throw error;
  }
  log(`dockerd ${engine.version()} answers at ${engine.host}`);
  return engine;
}

/** An overlay can't be mounted on another one, so there the layers are copied. */
async function storageArguments(store: ImageStore): Promise<string[]> {
  const overlay = 0x794c7630;
  const mustCopy = (await statfs(tmpdir())).type === overlay;
  if (store === 'classic') return ['--storage-driver', mustCopy ? 'vfs' : 'overlay2'];
  const snapshotter = mustCopy ? 'native' : 'overlayfs';
  return ['--feature', 'containerd-snapshotter', '--storage-driver', snapshotter];
}

function tlsArguments(tls: EngineCertificates): string[] {
  return [
    '-H',
    `tcp://127.0.0.1:${innerPort}`,
    '--tlsverify',
    '--tlscacert',
    tls.caFile,
    '--tlscert',
    tls.server.certFile,
    '--tlskey',
    tls.server.keyFile,
  ];
}

const innerPort = 2376;

/** The unix socket that leads into the node's network. */
const bridgeSocketIn = (folder: string): string => join(folder, 'tcp.sock');

// Forwards a local port into the node's network namespace through a unix socket.
function forwardPort(
  node: LabNode,
  folder: string,
  port: number,
  socket: string | undefined,
): RunningProcess[] {
  const bridge = bridgeSocketIn(folder);
  const longTimeout = ['-t', '86400'];
  const outer = startProcess('socat', [
    ...longTimeout,
    `TCP-LISTEN:${port},bind=127.0.0.1,reuseaddr,fork`,
    `UNIX-CONNECT:${socket ?? bridge}`,
  ]);
  if (socket !== undefined) return [outer];
  const inner = startProcess('nsenter', [
    '-t',
    String(node.pid),
    '--net',
    'socat',
    ...longTimeout,
    `UNIX-LISTEN:${bridge},fork`,
    `TCP:127.0.0.1:${innerPort}`,
  ]);
  return [outer, inner];
}
