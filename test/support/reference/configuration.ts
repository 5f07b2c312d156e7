import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { schemaText } from '../../../src/runtime/setup/configSchema';
import { repositoryRoot } from '../../programs/folders';
import { prose } from './markdown';

/** As far as the configuration's schema uses it. */
interface Schema {
  type?: string;
  description?: string;
  default?: unknown;
  const?: string;
  enum?: string[];
  doNotSuggest?: boolean;
  properties?: Record<string, Schema>;
  required?: string[];
  items?: Schema;
  anyOf?: Schema[];
  oneOf?: Schema[];
  additionalProperties?: Schema | false;
}

/** Every field of `cluster-backup.jsonc`, from the schema that reads it, and every setting of the editor. */
export function configurationPage(): string {
  const file = JSON.parse(schemaText()) as Schema;
  const { clusters, $schema: _, ...top } = file.properties ?? {};
  const entry = clusters?.additionalProperties;
  const systems = (entry === false ? undefined : entry?.oneOf) ?? [];
  // What every cluster may say itself, whatever its system.
  const common = Object.keys(top).filter((name) =>
    systems.every(({ properties }) => properties?.[name] !== undefined),
  );
  const parts = common.flatMap((name) => {
    const lines = insideOf(name, top[name] ?? {}, new Set());
    const title = name.charAt(0).toUpperCase() + name.slice(1);
    return lines.length === 0 ? [] : [`## ${title}\n\n${lines.join('\n')}\n`];
  });
  const own = systems.map(({ properties: { system, ...rest } = {}, required = [] }) => {
    const names = Object.keys(rest).filter((name) => !common.includes(name));
    const said = new Set(names.map((name) => JSON.stringify([name, rest[name]])));
    const fields = names.flatMap((name) => fieldsOf(name, rest[name] ?? {}, required, said));
    return `## ${system?.description ?? ''}\n\n\`"system": "${system?.const ?? ''}"\`\n\n${fields.join('\n')}\n`;
  });
  const ids = systems.map(({ properties }) => `\`"${properties?.['system']?.const ?? ''}"\``);
  return `# Fields of the configuration

Every field of \`cluster-backup.jsonc\`. For its location, an example and secrets, see [configuration](../configuration.md).
\`a.b\` is the field \`b\` in the object \`a\`; \`a[].b\` is that of each object in the list \`a\`. A secret is a reference:
\`{"env": "NAME"}\` or \`{"secret": "name"}\`.

## The file

${Object.entries({ ...top, clusters: clusters ?? {} })
  .map(([name, schema]) => field(name, schema, false))
  .join('\n')}

## Each cluster

- \`system\` (needed): ${ids.join(', ')}
- ${common.map((name) => `\`${name}\``).join(', ')}: as above, for this cluster; of a policy each field by itself

and the fields of its system, below.

${parts.join('\n')}
${own.join('\n')}
## Settings of the editor

${settings().join('\n')}
`;
}

function fieldsOf(
  path: string,
  schema: Schema,
  required: readonly string[],
  said: Set<string>,
): string[] {
  const name = path.split('.').at(-1) ?? path;
  return [field(path, schema, required.includes(name)), ...insideOf(path, schema, said)];
}

/**
 * The fields within one, by their whole path. A field of several forms stands there once, and what was said of one of
 * the same name and meaning is not said again.
 */
function insideOf(path: string, schema: Schema, said: Set<string>): string[] {
  if (isSecret(schema)) return [];
  const below = schema.items === undefined ? path : `${path}[]`;
  const { items = {}, anyOf = [] } = schema;
  const forms = [schema, items, ...anyOf, ...(items.anyOf ?? [])];
  const isOneForm = anyOf.length === 0 && items.anyOf === undefined;
  const found = new Map<string, string[]>();
  const again: string[] = [];
  for (const { properties = {}, required = [] } of forms) {
    for (const [name, inner] of Object.entries(properties)) {
      if (inner.doNotSuggest || found.has(name) || again.includes(name)) continue;
      const meaning = JSON.stringify([name, inner]);
      if (said.has(meaning)) again.push(name);
      else found.set(name, fieldsOf(`${below}.${name}`, inner, isOneForm ? required : [], said));
      said.add(meaning);
    }
  }
  const rest = again.map((name) => `\`${below}.${name}\``).join(', ');
  const byName = forms.flatMap(({ additionalProperties: value }) =>
    value ? insideOf(`${below}.NAME`, value, said) : [],
  );
  return [
    ...[...found.values()].flat(),
    ...byName,
    ...(rest === '' ? [] : [`- ${rest}: as above`]),
  ];
}

function field(path: string, schema: Schema, isNeeded: boolean): string {
  const { description, default: usual } = schema;
  if (description === undefined) throw new Error(`The field "${path}" needs a description.`);
  const facts = [isNeeded ? 'needed' : '', kindOf(schema)].filter((text) => text !== '');
  const preset =
    usual === undefined || typeof usual === 'object'
      ? ''
      : ` Default: \`${JSON.stringify(usual)}\`.`;
  return `- \`${path}\` (${facts.join(', ')}): ${prose(description)}${preset}`;
}

const KINDS: Readonly<Record<string, string>> = {
  string: 'text',
  integer: 'whole number',
  boolean: 'true or false',
  array: 'list',
};

function kindOf(schema: Schema): string {
  if (isSecret(schema)) return 'secret';
  if (schema.enum !== undefined) return schema.enum.map((one) => `\`"${one}"\``).join(' or ');
  if (schema.const !== undefined) return `\`"${schema.const}"\``;
  if (schema.anyOf !== undefined) return [...new Set(schema.anyOf.map(kindOf))].join(' or ');
  return KINDS[schema.type ?? ''] ?? schema.type ?? '';
}

function isSecret({ anyOf = [] }: Schema): boolean {
  return anyOf.some(({ properties }) => properties?.['env'] !== undefined);
}

function settings(): string[] {
  const read = (name: string): unknown =>
    JSON.parse(readFileSync(join(repositoryRoot, name), 'utf8'));
  const texts = read('package.nls.json') as Record<string, string>;
  const { contributes } = read('package.json') as {
    contributes: { configuration: { properties: Record<string, Schema> } };
  };
  return Object.entries(contributes.configuration.properties).map(([id, schema]) => {
    const text = (schema.description ?? '').replace(
      /^%(.*)%$/,
      (_, key: string) => texts[key] ?? key,
    );
    return field(id, { ...schema, description: text }, false);
  });
}
