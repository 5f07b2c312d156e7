import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import type { RunningEngine } from './engine';
import { joinLabNetwork } from './labNetwork';
import { makeNode } from './labNode';
import { cacheFolder, ensureCachedFolder, removeFolder, temporaryFolder } from '../folders';
import { listensOnPort } from '../listening';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { waitFor } from '../wait';

const PORT = 5000;
export const REGISTRY_LOGIN = 'ops:made:up?>';
/** That login, with bcrypt. */
const HTPASSWD = 'ops:$2b$04$abcdefghijklmnopqrstuuclXWa3pAurZcsSrwCTDztl29Rq8QTru';

/** A registry for images, which only the engines of this process reach. */
export interface RunningRegistry {
  /** The prefix of its image names, such as `10.199.0.1:5000`. */
  readonly address: string;
  /** The dockerd arguments needed to use this registry, which has no certificate. */
  readonly trusted: readonly string[];
  /** A folder for DOCKER_CONFIG or `docker --config`, as `docker login` leaves it for this registry. */
  readonly logins: string;
  /** Pushes an image of an engine, such as `shop:1`, and returns its name in the registry. The engine keeps both names. */
  readonly push: (engine: RunningEngine, image: string) => Promise<string>;
  /** Stops the registry and deletes its images. */
  readonly stop: () => Promise<void>;
}

/** Starts an empty registry on a machine of its own in the engines' network. Needs Linux and root. */
export async function startRegistry(
  log: Log = noLog,
  { needsLogin = false } = {},
): Promise<RunningRegistry> {
  const program = await ensureRegistry(log);
  const folder = await temporaryFolder('registry');
  const node = await makeNode('registry');
  const lab = await joinLabNetwork();
  const stop = async (): Promise<void> => {
    await node.stop();
    await lab.leave();
    await folder.remove();
  };
  try {
    const { address } = await lab.plugIn(node.pid);
    const name = `${address}:${PORT}`;
    const config = join(folder.path, 'config.json');
    const storage = { filesystem: { rootdirectory: join(folder.path, 'images') } };
    const path = join(folder.path, 'htpasswd');
    await writeFile(path, HTPASSWD);
    const auth = needsLogin ? { htpasswd: { realm: 'test', path } } : undefined;
    // JSON is YAML, too.
    await writeFile(config, JSON.stringify({ version: 0.1, storage, auth, http: { addr: name } }));
    const { process } = await node.start(program, ['serve', config]);
    await waitFor('the registry', async () => (await listensOnPort(PORT, node.pid)) || undefined, {
      timeoutMs: 60_000,
      everyMs: 20,
      giveUp: () => (process.ended() ? `it ended:\n${process.output()}` : undefined),
    });
    const logins = join(folder.path, 'logins');
    await mkdir(logins);
    const auths = { [name]: { auth: btoa(REGISTRY_LOGIN) } };
    await writeFile(join(logins, 'config.json'), JSON.stringify({ auths }));
    const push = async (engine: RunningEngine, image: string): Promise<string> => {
      await engine.docker('tag', image, `${name}/${image}`);
      await engine.docker('--config', logins, 'push', `${name}/${image}`);
      return `${name}/${image}`;
    };
    return { address: name, trusted: ['--insecure-registry', name], logins, push, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * Returns the path of Debian's docker-registry. The package is only unpacked, because installing it would start a
 * registry.
 */
export async function ensureRegistry(log: Log): Promise<string> {
  if (!(await isDebian())) {
    throw new MissingPart('docker-registry', 'The registry for tests is fetched from Debian only.');
  }
  try {
    const folder = await ensureCachedFolder(
      join(cacheFolder(), 'docker-registry'),
      async (made) => {
        log("Fetching Debian's docker-registry");
        const work = join(made, 'apt');
        const root = await unpackFromSuite('bookworm', ['docker-registry'], work);
        await copyFile(join(root, 'usr/bin/docker-registry'), join(made, 'docker-registry'));
        await removeFolder(work);
      },
    );
    return join(folder, 'docker-registry');
  } catch (error) {
    throw new MissingPart('docker-registry', `Debian's could not be had: ${String(error)}`);
  }
}
