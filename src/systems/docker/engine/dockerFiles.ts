import { createHash } from 'node:crypto';
import { access, stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { lineCounter, parseJsonc } from '../../../core/config/textFile';
import { decodeText } from '../../../core/util/textEncoding';
import { parseJson } from '../../../core/util/parseJson';
import { succeeds } from '../../../core/util/catchErrors';
import { readSmallFile, readSmallText, unreadableReasonText } from '../../../host/fs/smallFile';
import type { TlsFields } from '../../shared/http/fields';
import type { TlsSettings } from '../../shared/http/settings';
import { readTls } from '../../shared/http/tlsFiles';
import { dockerErrors } from './errors';

/** A named engine, as the Docker CLI stores it. */
interface EngineContext {
  host: string;
  /** The folder with ca.pem, cert.pem and key.pem, if the context has any of them. */
  tlsFolder: string | undefined;
}

const metaSchema = z.object({
  Endpoints: z.object({ docker: z.object({ Host: z.string().min(1) }) }),
});
const configSchema = z.looseObject({ currentContext: z.string().nullish() });
const headersSchema = z.object({ HttpHeaders: z.record(z.string(), z.string()) });

/**
 * Reads a context like docker/cli cli/context/store. Its folder is named after the SHA-256 of its name.
 *
 * @param configFolder Docker's configuration folder, usually `~/.docker`
 * @throws `docker.badContext`
 */
export async function readContext(configFolder: string, name: string): Promise<EngineContext> {
  const id = createHash('sha256').update(name).digest('hex');
  const file = join(configFolder, 'contexts', 'meta', id, 'meta.json');
  const text = await readSmallText(file).catch((cause: unknown) => {
    const reason = codeOf(cause) === 'ENOENT' ? 'does not exist' : unreadableReasonText(cause);
    throw dockerErrors.badContext({
      message: `The Docker context "${name}" ${reason}; Docker contexts are stored in ${configFolder}.`,
      cause,
    });
  });
  const meta = parseJson(text, metaSchema);
  if (meta === undefined) {
    const [problem] = parseJsonc(text, { isStrict: true }).problems;
    const reason = problem ? ` Line ${lineCounter(text)(problem.offset)}: ${problem.message}` : '';
    throw dockerErrors.badContext({
      message: `The Docker context "${name}" has no engine address (${file}).${reason}`,
    });
  }
  const tls = join(configFolder, 'contexts', 'tls', id, 'docker');
  const hasTls = await succeeds(stat(tls));
  return { host: meta.Endpoints.docker.Host, tlsFolder: hasTls ? tls : undefined };
}

/**
 * Reads config.json like docker/cli cli/config/configfile: it may be missing or empty, and only its first value counts.
 * What Docker can't read is refused, because Docker then uses another engine than the file names.
 *
 * @throws `docker.badContext`
 */
export async function readDockerConfig(configFolder: string): Promise<Record<string, unknown>> {
  const file = join(configFolder, 'config.json');
  const bytes = await readSmallFile(file).catch((cause: unknown) => {
    if (MISSING_FILE_CODES.includes(codeOf(cause))) return Buffer.alloc(0);
    throw dockerErrors.badContext({ message: `${file} ${unreadableReasonText(cause)}.`, cause });
  });
  const { text, mark } = decodeText(bytes, file, dockerErrors.badContext);
  const invalid = (offset: number, reason: string) =>
    dockerErrors.badContext({
      message: `${file} is not a Docker configuration, so the current context is unknown. Line ${lineCounter(text)(offset)}: ${reason}`,
      next: `Fix ${file}, or set \`host\` or \`context\`.`,
    });
  if (mark !== null) throw invalid(0, 'Docker needs UTF-8 without a byte-order mark.');
  const { tree, problems } = parseJsonc(text, { isStrict: true });
  const firstValue = text.slice(0, tree && tree.offset + tree.length);
  const config = parseJson(firstValue.trim() || '{}', configSchema);
  if (config !== undefined) return config;
  const { offset = 0, message = 'Write {"currentContext": "NAME"}.' } = problems[0] ?? {};
  throw invalid(offset, message);
}

/** Returns the current context of Docker's configuration, or undefined if it is `default` or not set. */
export async function readCurrentContext(configFolder: string): Promise<string | undefined> {
  const fields = Object.entries(await readDockerConfig(configFolder));
  // Go ignores the case of a field's name.
  const [, name] = fields.findLast(([field]) => field.toLowerCase() === 'currentcontext') ?? [];
  return typeof name !== 'string' || name === '' || name === 'default' ? undefined : name;
}

/**
 * Returns the headers that the Docker CLI adds to each request, e.g. for a proxy. They come from DOCKER_CUSTOM_HEADERS
 * (comma-separated `name=value`), or else from `HttpHeaders` in its configuration (docker/cli
 * cli/command/cli_options.go).
 *
 * @throws `docker.badConnection`
 */
export async function readCustomHeaders(
  configFolder: string,
  variable: string | undefined,
): Promise<Readonly<Record<string, string>>> {
  if (variable === undefined || variable === '') {
    const config = headersSchema.safeParse(await readDockerConfig(configFolder).catch(() => ({})));
    return config.success ? config.data.HttpHeaders : {};
  }
  // A part that contains a comma is quoted, as in CSV.
  const parts = variable.match(/(?:"(?:[^"]|"")*"|[^,"])+/g) ?? [];
  return Object.fromEntries(
    parts.map((part) => {
      const text = part
        .trim()
        .replace(/^"(.*)"$/s, '$1')
        .replaceAll('""', '"');
      const [, name, value] = /^([!#$%&'*+.^_`|~\w-]+)=([^\r\n]*)$/.exec(text) ?? [];
      if (name !== undefined && value !== undefined) return [name, value];
      throw dockerErrors.badConnection({
        message: 'DOCKER_CUSTOM_HEADERS has a part that is not `name=value`.',
        next: 'Correct the variable, or unset it.',
      });
    }),
  );
}

/**
 * Reads the engine's address from the `env.sh` of a client bundle of UCP or MKE. The file is parsed, never run: only a
 * plain `export DOCKER_HOST=…` counts.
 *
 * @throws `docker.badBundle`
 */
export async function readBundleHost(folder: string): Promise<string> {
  const text = await readSmallText(join(folder, 'env.sh')).catch((cause: unknown) => {
    throw dockerErrors.badBundle({
      message: `The env.sh of the client bundle ${folder} ${unreadableReasonText(cause)}.`,
      cause,
    });
  });
  const host = parseBundleHost(text);
  if (host === undefined) {
    throw dockerErrors.badBundle({
      message: `The env.sh of the client bundle ${folder} has no engine address: the line is missing: "export DOCKER_HOST=tcp://…".`,
    });
  }
  return host;
}

/** Returns the value of DOCKER_HOST in a shell script, or undefined unless it is a literal. */
export function parseBundleHost(script: string): string | undefined {
  let host: string | undefined;
  for (const line of script.split(/[\r\n]/)) {
    const [, double, single, bare] =
      /^\s*(?:export\s+)?DOCKER_HOST=(?:"([^"]*)"|'([^']*)'|([^\s"'#;&|]*))\s*(?:#.*)?$/.exec(
        line,
      ) ?? [];
    const value = double ?? single ?? bare;
    if (value !== undefined && value !== '') host = value;
  }
  return host === undefined || /[$`\\]/.test(host) ? undefined : host;
}

/** The paths of a set of PEM files. */
export interface TlsFiles {
  ca?: string | undefined;
  cert?: string | undefined;
  key?: string | undefined;
}

/** Returns those of `ca.pem`, `cert.pem` and `key.pem` that exist in the folder. */
export async function findTlsFiles(folder: string): Promise<TlsFiles> {
  const files: TlsFiles = {};
  for (const name of ['ca', 'cert', 'key'] as const) {
    const file = join(folder, `${name}.pem`);
    const missing = await access(file).then(
      () => false,
      (error: unknown) => MISSING_FILE_CODES.includes(codeOf(error)),
    );
    if (!missing) files[name] = file;
  }
  return files;
}

/**
 * Reads the TLS files, and checks that they match.
 *
 * @param subject for messages: `the engine at tcp://10.0.0.5:2376`
 * @throws `docker.badConnection`
 */
export async function readEngineTls(
  subject: string,
  files: TlsFiles,
  verification: Pick<TlsFields, 'tlsServerName' | 'insecureSkipVerify'> = {},
): Promise<TlsSettings> {
  if ((files.cert === undefined) !== (files.key === undefined)) {
    const existingFile = files.cert ?? files.key ?? '';
    throw dockerErrors.badConnection({
      message: `For ${subject} there is only a certificate or a key (${existingFile}).`,
      next: 'Put both files into this folder, or remove the one.',
    });
  }
  const fields = {
    ...verification,
    caFile: files.ca,
    clientCert: files.cert,
    clientKey: files.key,
  };
  return readTls(fields, subject, dockerErrors.badConnection);
}

/** The error codes for a file that does not exist. */
const MISSING_FILE_CODES = ['ENOENT', 'ENOTDIR'];

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? 'unknown';
}
