import type * as z from 'zod';
import type { DockerEngine, EngineRequest } from '../engine/engine';
import { isObject, listAt, objectAt, textAt } from '../../shared/jsonValues';
import { type FolderNames, isTask, labelsOf, windowsPath } from './folderNames';

const CONTAINERS = /^\/containers\/(?:[^/]+\/)?json$/;
const BIND_SOURCE = /^(?:[a-z]:(?=[\\/].*:\/))?[^:]+(?=:)/i;
const PATH_LABELS = ['working_dir', 'config_files', 'environment_file'].map(
  (name) => `com.docker.compose.project.${name}`,
);

/** Makes Docker Desktop report each folder under one name. It is recognized by `/info`, with which an engine is reached. */
export function withDesktopPaths(engine: DockerEngine, names: FolderNames): DockerEngine {
  return {
    where: engine.where,
    apiVersion: engine.apiVersion.bind(engine),
    isPodman: engine.isPodman?.bind(engine),
    loginFor: engine.loginFor?.bind(engine),
    stream: engine.stream.bind(engine),
    send: engine.send.bind(engine),
    attach: engine.attach.bind(engine),
    close: engine.close.bind(engine),
    async json<T>(path: string, request: EngineRequest, schema?: z.ZodType<T>): Promise<T> {
      if (names.isDesktop && path === '/containers/create')
        return engine.json(path, { ...request, body: withWindowsLabels(request.body) }, schema);
      const value = await engine.json(path, request, schema);
      if (path === '/info') names.learnEngine(value);
      if (!names.isDesktop || !(path === '/services' || CONTAINERS.test(path))) return value;
      for (const user of [value].flat()) names.learnMounts(user);
      for (const user of [value].flat()) renamePaths(user, names);
      return value;
    },
  };
}

function renamePaths(container: unknown, { nameOf }: FolderNames): void {
  const labels = labelsOf(container);
  // A task's paths have to match those of its service.
  if (isTask(container)) return;
  const host = objectAt(container, 'HostConfig');
  for (const mount of [container, host].flatMap((one) => listAt(one, 'Mounts')).filter(isObject)) {
    if (mount.Type === 'bind' && typeof mount.Source === 'string')
      mount.Source = nameOf(mount.Source);
  }
  if (Array.isArray(host.Binds)) {
    host.Binds = host.Binds.map((bind) =>
      typeof bind === 'string' ? bind.replace(BIND_SOURCE, nameOf) : bind,
    );
  }
  Object.assign(labels, changedLabels(labels, nameOf));
}

/** Returns the request for a new container with Compose's labels as programs on Windows need them. */
export function withWindowsLabels(body: unknown): unknown {
  if (!isObject(body) || !isObject(body.Labels)) return body;
  return { ...body, Labels: { ...body.Labels, ...changedLabels(body.Labels, windowsPath) } };
}

function changedLabels(labels: unknown, change: (path: string) => string): Record<string, string> {
  const changed: Record<string, string> = {};
  for (const key of PATH_LABELS) {
    // A path can contain a comma.
    const paths = textAt(labels, key)?.split(/,(?=\/|[a-z]:[\\/])/i);
    if (paths !== undefined) changed[key] = paths.map(change).join(',');
  }
  return changed;
}
