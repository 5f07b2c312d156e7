import * as z from 'zod';
import {
  concatRaw,
  type RawName,
  rawPosix,
  rawToText,
  rawToUrl,
  textToRaw,
} from '../../../core/util/fileName';
import type { HttpReply } from '../../shared/http/reply';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { callEngine } from '../engine/callEngine';
import { UNKNOWN_OWNER_HEADER, type DockerEngine, type EngineRequest } from '../engine/engine';
import { EngineStatusError, unlessNotFound } from '../engine/errors';
import type { MachineTars } from './machineTars';
import { belowTop, findEntry, findName, renamedTar } from './tarSteps';

/** Where a helper has the machine's root. Podman can't read a file that is mounted by itself. */
export const MACHINE = '/machine';
const STAT_HEADER = 'x-docker-container-path-stat';
/** Bits of Go's FileMode. */
const MODE_BITS: Partial<Record<TarEntry['type'], number>> = {
  directory: 2 ** 31,
  symlink: 2 ** 27,
};

export interface Helper {
  id: string;
  image: string;
  run: string;
  /** Where the source is mounted. */
  target: string;
  source: { volume: string } | { folder: string };
  isRecursive: boolean;
  /** Subfolders whose content is left out. */
  covered: readonly string[];
}

type Request = Pick<EngineRequest, 'purpose' | 'signal'>;

const volumeSchema = z.looseObject({
  Mountpoint: z.string(),
  Driver: z.string(),
  Options: z.record(z.string(), z.string()).nullish(),
});

/**
 * Returns the tar that Docker sends for a path in a helper container.
 *
 * @param path if it ends with `/.`, the names start with `./`
 */
export async function readPath(
  engine: DockerEngine,
  helper: Helper,
  path: RawName,
  tars: MachineTars,
  request: Request,
): Promise<HttpReply> {
  const top = rawPosix.basename(path);
  const source = textToRaw(await sourcePath(engine, helper, tars, request));
  const target = textToRaw(helper.target);
  const rest = rawPosix.relative(target, path);
  const onMachine = rawPosix.join(source, rest);
  const name = rawPosix.basename(onMachine);
  // A mount follows a link, and so does Podman's archive API. Inside the mount, a link leads to another name or nowhere.
  const asked = rest === '' ? concatRaw(textToRaw(MACHINE), source) : rawPosix.join(target, rest);
  const open = () =>
    engine.stream(`/containers/${helper.id}/archive?path=${rawToUrl(asked)}`, request);
  const readParent = () => tars.content(rawToText(rawPosix.dirname(onMachine)), true);
  const readFolder = async () => {
    const tree = await tars.tree(rawToText(onMachine), helper.isRecursive);
    const covered = helper.covered.map((one) => `/${rawPosix.relative(rest, textToRaw(one))}/`);
    const body = renamedTar(tree, ({ rawPath, rawLink, type }) => {
      const below = belowTop(rawPath);
      if (covered.some((start) => below.startsWith(start) && below !== start)) return false;
      return {
        path: concatRaw(top, below),
        ...(type === 'hardlink' && { link: concatRaw(top, belowTop(rawLink)) }),
      };
    });
    return replyOf(body, { type: 'directory', size: 0 });
  };

  const probe = await unlessNotFound(open());
  const first = probe && (await findEntry(probe.body, () => true));
  const isFolder = probe !== undefined && isFolderStat(probe);
  const hasOwnName = first === undefined || first.rawPath === `${name}/`;
  if (isFolder && (rest === '' || hasOwnName)) return readFolder();
  if (probe === undefined && rest.includes('/') && !(await hasParent())) throw notFound(path);

  const entry = await findName(await readParent(), name);
  if (entry?.type === 'directory') return readFolder();
  const isFollowed = entry?.type === 'hardlink' || (entry?.type === 'symlink' && rest === '');
  if (entry !== undefined && !isFollowed && (entry.type !== 'file' || first === undefined)) {
    return replyOf(await readOnlyEntry(), entry);
  }
  if (probe === undefined) throw notFound(path);
  const owner = entry && { owner: { uid: entry.uid, gid: entry.gid } };
  const body = renamedTar((await open()).body, ({ rawPath }) => ({
    path: concatRaw(top, belowTop(rawPath)),
    ...owner,
  }));
  const unknown = owner ? {} : { [UNKNOWN_OWNER_HEADER]: rawToText(onMachine) };
  return { ...probe, headers: { ...probe.headers, ...unknown }, body };

  async function hasParent(): Promise<boolean> {
    const parent = `/containers/${helper.id}/archive?path=${rawToUrl(rawPosix.dirname(asked))}`;
    const reply = await unlessNotFound(engine.stream(parent, request));
    reply?.body.destroy();
    return reply !== undefined && isFolderStat(reply);
  }

  async function readOnlyEntry() {
    const isWanted = ({ rawPath }: TarEntry) => rawPath === name;
    return renamedTar(await readParent(), (one) => isWanted(one) && { path: top }, isWanted);
  }
}

/** Returns where a helper's source is on the machine, and mounts a volume that is no plain folder. */
async function sourcePath(
  engine: DockerEngine,
  { source }: Helper,
  tars: MachineTars,
  request: Request,
): Promise<string> {
  if ('folder' in source) return source.folder;
  const { Mountpoint, Driver, Options } = await callEngine(
    engine,
    (docker) => docker.getVolume(source.volume).inspect(),
    request,
    volumeSchema,
  );
  if (Driver === 'local' && Object.keys(Options ?? {}).length === 0) return Mountpoint;
  await tars.hold(source.volume);
  return (
    await callEngine(
      engine,
      (docker) => docker.getVolume(source.volume).inspect(),
      request,
      volumeSchema,
    )
  ).Mountpoint;
}

function isFolderStat({ headers }: HttpReply): boolean {
  return /"isDir":\s*true/.test(Buffer.from(headers[STAT_HEADER] ?? '', 'base64').toString());
}

function replyOf(body: HttpReply['body'], { type, size }: Pick<TarEntry, 'type' | 'size'>) {
  const stat = Buffer.from(JSON.stringify({ mode: MODE_BITS[type] ?? 0, size }));
  return { status: 200, headers: { [STAT_HEADER]: stat.toString('base64') }, body };
}

function notFound(path: RawName): EngineStatusError {
  const text = `Could not find the file ${rawToText(path)}`;
  return new EngineStatusError(404, text, `${text}.`);
}
