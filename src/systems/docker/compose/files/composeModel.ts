/** Follows a project's Compose files to the files that they refer to, as compose-spec/compose-go (`loader`) does. */
import { posix } from 'node:path';
import { declaredMountOf, pathOf, type Base, type DeclaredMount } from './composePaths';
import { parseComposeFile, type ComposeDocument } from './composeYaml';
import { skimText } from '../../../../core/util/textEncoding';
import { unreadText, type FileState } from './machineFiles';
import type { FileKind } from '../../objects/mountedFiles';
import { interpolate, withEnvFiles } from './variables';
import type { ComposeCall } from '../../objects/containers/composeCall';

/** Where Compose puts secrets in a container. */
export const SECRETS_FOLDER = '/run/secrets';
/** The field that marks a container's definition if its service has `post_start` hooks. */
export const POST_START = 'PostStart';
/** How many Compose files are followed for one project. */
const MAX_COMPOSE_FILES = 200;
/** How many files a project may refer to. Each takes several requests. */
const MAX_FILES = 1000;
const SECCOMP_FILE = /^seccomp[:=](?!unconfined$|builtin$)(.+)/;

/** A config or secret in a service's containers. */
export interface FileUse {
  kind: FileKind;
  target: string;
  /** Compose copies it into the container, instead of mounting a file. */
  isInline: boolean;
}

export interface ComposeModel {
  /** The Compose files and the files that they refer to. `isNeeded`: the project is not protected without it. */
  files: { path: string; kind: FileKind; isNeeded: boolean }[];
  /** By the name of the service. */
  uses: Map<string, FileUse[]>;
  /** Our own labels under `deploy.labels`, by the name of the service. Null if a variable is unknown. */
  deployLabels: Map<string, Record<string, string | null>>;
  /** Bind mounts, and configs with a `file`. */
  mounts: (DeclaredMount & { service: string })[];
  /** The build contexts that are folders of the machine. */
  buildFolders: string[];
  /** The services that have `post_start` hooks. */
  hooked: Set<string>;
  /** Why the model may lack files, as sentences. */
  gaps: string[];
}

/** Finds a project's files. What an override file resets is still listed. */
export async function readComposeModel(
  { project, folder, composeFiles, envFiles }: ComposeCall,
  read: (path: string) => Promise<FileState>,
): Promise<ComposeModel> {
  const reader = new ModelReader(folder, read);
  if (!folder.startsWith('/')) {
    const gap = `Its folder ${folder} is not on the engine’s machine.`;
    return { ...reader.model(), gaps: [gap] };
  }
  const isInput = (path: string) => posix.basename(path) === '-';
  if (composeFiles.some(isInput)) reader.gaps.add('Compose read a file from its standard input.');
  const absolute = (path: string) => posix.resolve(folder, path);
  const variables = new Map(Object.entries({ COMPOSE_PROJECT_NAME: project, PWD: folder }));
  await reader.addProject(
    composeFiles.filter((path) => !isInput(path)).map(absolute),
    envFiles.map(absolute),
    { folder, variables },
  );
  return reader.model();
}

class ModelReader {
  readonly gaps = new Set<string>();
  readonly #files = new Map<string, ComposeModel['files'][number]>();
  readonly #documents = new Map<string, ComposeDocument[]>();
  /** The includes and `extends` that were followed, so that a cycle ends. */
  readonly #visited = new Set<string>();
  readonly #uses: { service: string; kind: FileKind; source: string; target: string }[] = [];
  readonly #deployLabels: ComposeModel['deployLabels'] = new Map();
  /** By `service:target`: a later file replaces the mount at a target. */
  readonly #mounts = new Map<string, ComposeModel['mounts'][number]>();
  /** By the name of the service. Undefined for an address, or a path with an unknown variable. */
  readonly #buildFolders = new Map<string, string | undefined>();
  readonly #hooked = new Set<string>();
  /** By `kind/name`. */
  readonly #sources = new Map<string, { isInline: boolean; path: string | undefined }>();

  constructor(
    private readonly folder: string,
    private readonly read: (path: string) => Promise<FileState>,
  ) {}

  model(): ComposeModel {
    const uses = new Map<string, FileUse[]>();
    const mounts = [...this.#mounts.values()];
    for (const { service, kind, source, target } of this.#uses) {
      const { isInline = false, path } = this.#sources.get(`${kind}/${source}`) ?? {};
      if (kind === 'config' && path !== undefined)
        mounts.push({ service, source: path, target, readOnly: true });
      const others = (uses.get(service) ?? []).filter((use) => use.target !== target);
      uses.set(service, [...others, { kind, target, isInline }]);
    }
    return {
      files: [...this.#files.values()],
      uses,
      deployLabels: this.#deployLabels,
      mounts,
      buildFolders: [...new Set(this.#buildFolders.values())].filter((path) => path !== undefined),
      hooked: this.#hooked,
      gaps: [...this.gaps],
    };
  }

  /** Adds the main project, or one that it includes. */
  async addProject(paths: string[], envFiles: string[], { folder, variables }: Base) {
    if (!this.#isNew([folder, paths, envFiles])) return;
    const defaultFile = posix.join(folder, '.env');
    this.#addFile(defaultFile, 'secret', false);
    for (const path of envFiles) this.#addFile(path, 'secret', true);
    const texts: string[] = [];
    for (const path of envFiles.length > 0 ? envFiles : [defaultFile]) {
      const file = await this.read(path);
      if (file.state === 'read') texts.push(skimText(file.bytes));
    }
    const base = { folder, variables: withEnvFiles(variables, texts) };
    for (const path of paths) {
      for (const document of await this.#load(path)) await this.#addDocument(path, document, base);
    }
  }

  async #addDocument(path: string, document: ComposeDocument, base: Base): Promise<void> {
    for (const include of document.include) {
      const resolve = (templates: string[]) => templates.flatMap((one) => this.#resolve(one, base));
      const paths = resolve(include.path);
      if (paths[0] === undefined) continue;
      const [folder = posix.dirname(paths[0])] = this.#resolve(include.project_directory, base);
      await this.addProject(paths, resolve(include.env_file), { ...base, folder });
    }
    for (const kind of ['config', 'secret'] as const) {
      for (const [name, source] of document[`${kind}s`]) {
        const { file, content, environment } = source ?? {};
        if ((file ?? content ?? environment) === undefined) continue;
        // A secret that a container uses is also found by its mount, so an unknown path is no gap.
        const found = file === undefined ? undefined : pathOf(file, base);
        this.#sources.set(`${kind}/${name}`, { isInline: file === undefined, path: found });
        if (kind === 'secret' && found !== undefined) this.#addFile(found, 'secret', false);
      }
    }
    for (const name of document.services.keys()) {
      await this.#addService(name, { path, document, name }, base, []);
    }
  }

  /** Adds the files of a service's definition, and of those that it extends. */
  async #addService(
    service: string,
    { path, document, name }: { path: string; document: ComposeDocument; name: string },
    base: Base,
    extending: readonly object[],
  ): Promise<void> {
    const definition = document.services.get(name);
    if (definition === undefined || extending.includes(definition)) return;
    if (definition.extends !== undefined && extending.length < MAX_COMPOSE_FILES) {
      const { file, service: template } = definition.extends;
      const [other] = file === undefined ? [path] : this.#resolve(file, base);
      const otherName = interpolate(template, base.variables) ?? template;
      if (other !== undefined) {
        const folder = file === undefined ? base.folder : posix.dirname(other);
        const found = (await this.#load(other)).findLast((one) => one.services.has(otherName));
        const extended = found && { path: other, document: found, name: otherName };
        const chain = [...extending, definition];
        if (extended) await this.#addService(service, extended, { ...base, folder }, chain);
      }
    }
    for (const { path: template, required } of definition.env_file) {
      const isNeeded = required !== false && required !== 'false';
      for (const one of this.#resolve(template, base)) this.#addFile(one, 'secret', isNeeded);
    }
    for (const [key, template] of definition.deploy?.labels ?? []) {
      if (!key.startsWith('cluster-backup.') || template === undefined) continue;
      const value = interpolate(template, base.variables) ?? null;
      this.#deployLabels.set(service, { ...this.#deployLabels.get(service), [key]: value });
    }
    for (const mount of definition.volumes.flatMap((one) => declaredMountOf(one, base) ?? [])) {
      if (this.#mounts.size >= MAX_FILES) this.gaps.add(`It has ${MAX_FILES} mounts or more.`);
      else this.#mounts.set(`${service}:${mount.target}`, { service, ...mount });
    }
    const { build } = definition;
    // An override without a context keeps the earlier one.
    if (build && (build.context !== undefined || !this.#buildFolders.has(service)))
      this.#buildFolders.set(service, pathOf(build.context ?? '.', base));
    if (definition.post_start.length > 0) this.#hooked.add(service);
    for (const option of definition.security_opt) {
      const profile = SECCOMP_FILE.exec(interpolate(option, base.variables) ?? option)?.[1];
      // Compose reads it from the main project's folder, whichever file names it.
      const paths = this.#resolve(profile, { ...base, folder: this.folder });
      for (const one of paths) this.#addFile(one, 'config', true);
    }
    for (const template of definition.label_file) {
      for (const one of this.#resolve(template, base)) this.#addFile(one, 'config', true);
    }
    for (const kind of ['config', 'secret'] as const) {
      for (const use of definition[`${kind}s`]) {
        const source = this.#interpolate(use.source, base);
        const target = this.#interpolate(use.target ?? use.source, base);
        if (source === undefined || target === undefined) continue;
        const folder = kind === 'secret' ? SECRETS_FOLDER : '/';
        this.#uses.push({ service, kind, source, target: posix.resolve(folder, target) });
      }
    }
  }

  async #load(path: string): Promise<ComposeDocument[]> {
    const known = this.#documents.get(path);
    if (known !== undefined || !this.#isNew(path)) return known ?? [];
    this.#addFile(path, 'config', true);
    const file = await this.read(path);
    const documents = file.state === 'read' ? parseComposeFile(skimText(file.bytes)) : [];
    if (file.state !== 'read') this.gaps.add(unreadText(path, file));
    if (documents === undefined) this.gaps.add(`${path} is not a valid Compose file.`);
    this.#documents.set(path, documents ?? []);
    return documents ?? [];
  }

  #isNew(step: unknown): boolean {
    const key = JSON.stringify(step);
    if (this.#visited.has(key)) return false;
    // An included file takes two steps: its project, and the file.
    const hasRoom = this.#visited.size < 2 * MAX_COMPOSE_FILES;
    if (hasRoom) this.#visited.add(key);
    else this.gaps.add(`It has more than ${MAX_COMPOSE_FILES} Compose files.`);
    return hasRoom;
  }

  #addFile(path: string, kind: FileKind, isNeeded: boolean): void {
    const known = this.#files.get(path);
    if (known === undefined && this.#files.size >= MAX_FILES) {
      this.gaps.add(`It refers to more than ${MAX_FILES} files.`);
      return;
    }
    this.#files.set(path, {
      path,
      kind: known?.kind === 'secret' ? 'secret' : kind,
      isNeeded: isNeeded || known?.isNeeded === true,
    });
  }

  #interpolate(template: string, { variables }: Base): string | undefined {
    const text = interpolate(template, variables);
    if (text === undefined) this.gaps.add(`${template} has a variable that .env does not set.`);
    return text;
  }

  /** Returns the absolute path in a list, or an empty list. */
  #resolve(template: string | undefined, base: Base): string[] {
    if (template === undefined || this.#interpolate(template, base) === undefined) return [];
    const path = pathOf(template, base);
    // An address can contain a password.
    const shown = template.replace(/\/\/[^/]*@/, '//');
    if (path === undefined) this.gaps.add(`It is not known where ${shown} is.`);
    return path === undefined ? [] : [path];
  }
}
