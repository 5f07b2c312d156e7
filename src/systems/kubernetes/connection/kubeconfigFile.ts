import { basename, dirname, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import { lineCounter } from '../../../core/config/textFile';
import { decodeText } from '../../../core/util/textEncoding';
import { tryParse } from '../../../core/util/catchErrors';
import { kubeconfigErrors } from './errors';

// The format follows k8s.io/client-go, tools/clientcmd/api/v1/types.go. As in Go, null and "" mean "not set".

export const optionalText = z
  .string()
  .nullish()
  .transform((value) => (value === '' ? undefined : (value ?? undefined)))
  .optional();

function listOf<Item extends z.ZodType>(item: Item) {
  return z.array(item).nullish();
}

/** @param file relative paths start at its folder */
function schemasFor(file: string) {
  const text = optionalText;
  const path = text.transform((value) => value && resolve(dirname(file), value)).optional();
  const cluster = z.object({
    server: text,
    'tls-server-name': text,
    'insecure-skip-tls-verify': z.boolean().nullish(),
    'certificate-authority': path,
    'certificate-authority-data': text,
    'proxy-url': text,
    'disable-compression': z.boolean().nullish(),
    extensions: listOf(z.object({ name: text, extension: z.unknown().optional() })),
  });
  const plugin = z.object({
    apiVersion: text,
    // A bare name is looked up in PATH.
    command: text
      .transform((value) =>
        value === undefined || basename(value) === value ? value : resolve(dirname(file), value),
      )
      .optional(),
    args: listOf(z.string()),
    env: listOf(z.object({ name: z.string(), value: text })),
    installHint: text,
    provideClusterInfo: z.boolean().nullish(),
    interactiveMode: text,
  });
  const user = z.object({
    'client-certificate': path,
    'client-certificate-data': text,
    'client-key': path,
    'client-key-data': text,
    token: text,
    tokenFile: path,
    username: text,
    password: text,
    as: text,
    'as-uid': text,
    'as-groups': listOf(z.string()),
    'as-user-extra': z.record(z.string(), listOf(z.string())).nullish(),
    'auth-provider': z
      .object({ name: text, config: z.object({ 'id-token': text }).nullish() })
      .nullish(),
    exec: plugin.nullish(),
  });
  const context = z.object({ cluster: text, user: text, namespace: text });
  const config = z.object({
    kind: text.refine((kind = 'Config') => kind === 'Config'),
    'current-context': text,
    clusters: listOf(z.object({ name: text, cluster: cluster.nullish() })),
    users: listOf(z.object({ name: text, user: user.nullish() })),
    contexts: listOf(z.object({ name: text, context: context.nullish() })),
  });
  return { cluster, plugin, user, context, config };
}

type Schemas = ReturnType<typeof schemasFor>;
export type ClusterSettings = z.infer<Schemas['cluster']>;
export type PluginSettings = z.infer<Schemas['plugin']>;
export type UserSettings = z.infer<Schemas['user']>;
export type ContextSettings = z.infer<Schemas['context']>;
export type KubeconfigFile = z.infer<Schemas['config']>;

/**
 * Parses one kubeconfig. Errors have no cause and quote no value, because the text contains secrets.
 *
 * @throws `kubeconfig.invalid`
 */
export function parseKubeconfig(bytes: Buffer, file: string): KubeconfigFile {
  const invalid = (reason: string) =>
    kubeconfigErrors.invalid({ message: `The kubeconfig ${file} ${reason}.` });
  const decoded = decodeText(bytes, `The kubeconfig ${file}`, kubeconfigErrors.invalid);
  const text = decoded.text.replace(/\r\n?/g, '\n');
  const content = tryParse((): unknown => JSON.parse(text)) ?? parseYaml(text, invalid) ?? {};
  const { data, error } = schemasFor(file).config.safeParse(content);
  if (data === undefined) {
    const field = error.issues[0]?.path.join('.') ?? '';
    throw invalid(field === '' ? 'has another format' : `has a wrong value at ${field}`);
  }
  for (const list of ['clusters', 'users', 'contexts'] as const) {
    const names = new Set<string>();
    for (const { name = '' } of data[list] ?? []) {
      if (names.has(name)) throw invalid(`has two ${list} with the name "${name}"`);
      names.add(name);
    }
  }
  return data;
}

/** As kubectl: only the first document counts, `yes` is true, and a date or `e2` is a text. */
function parseYaml(text: string, invalid: (reason: string) => Error): unknown {
  const document = tryParse(() =>
    parseDocument(text, {
      version: '1.1',
      customTags: (tags) =>
        tags.filter(
          (tag) =>
            typeof tag === 'string' ||
            !(tag.tag.endsWith(':timestamp') || ['TIME', 'EXP'].includes(tag.format ?? '')),
        ),
      uniqueKeys: false,
      prettyErrors: false,
      logLevel: 'silent',
    }),
  );
  const [error] = document?.errors ?? [];
  if (error) {
    // The library's message may quote the text, but its code doesn't.
    const cause = error.code.toLowerCase().replaceAll('_', ' ');
    throw invalid(
      `is not valid YAML or JSON in line ${lineCounter(text)(error.pos[0])} (${cause})`,
    );
  }
  const content = tryParse((): unknown => document?.toJS());
  if (content === undefined)
    throw invalid('is nested too deeply, or has unknown or too many aliases');
  return content;
}
