// Makes the text of dist/NOTICES.txt: the licences of all that the build has bundled.
import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { root } from './options.mjs';
import { OPENPGP } from './program.mjs';

/** These ask for no more than a notice. */
const ALLOWED = [
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'ISC',
  'MIT',
  'MIT-0',
  'Unlicense',
];

/** Licences that are allowed for one package, because we meet their further terms there. */
const EXCEPTIONS = {
  '@vscode/codicons': {
    licence: 'CC-BY-4.0',
    remark: `The font and the icons in the folder webview are by Microsoft Corporation:
https://github.com/microsoft/vscode-codicons. The colours of the .svg files were changed.`,
  },
  openpgp: {
    licence: 'LGPL-3.0+',
    remark: `OpenPGP.js is the unmodified file openpgp.cjs in this folder. You may replace it with another
CommonJS build for Node.js. Its source is at https://github.com/openpgpjs/openpgpjs, under the tag
of this version. The LGPL adds to the GPL, which follows it here.`,
  },
};

/** The licences of the packages that OpenPGP.js has bundled. Their texts are in licences/openpgp. */
const IN_OPENPGP = {
  '@noble/ciphers': 'MIT',
  '@noble/curves': 'MIT',
  '@noble/hashes': 'MIT',
  '@noble/post-quantum': 'MIT',
  '@openpgp/tweetnacl': 'Unlicense',
  '@openpgp/unbzip2-stream': 'MIT',
  '@openpgp/web-stream-tools': 'MIT',
  argon2id: 'MIT',
  fflate: 'MIT',
};

const PACKAGE_FOLDER = /^.*node_modules\/((?:@[^/]+\/)?[^/]+)/;
const COMMENT = /^[ \t]*\/\*[^]*?\*\/|(?:^[ \t]*\/\/.*\n)+/gm;
const RULE = '='.repeat(100);

const read = (...path) => readFileSync(resolve(root, ...path), 'utf8').replaceAll('\r', '');
const keptText = (name) => read(join(import.meta.dirname, 'licences', `${name}.txt`));
const unique = (items) => [...new Set(items)];
const hasCopyright = (text) => /copyright/i.test(text);
const section = (heading, texts) =>
  [`${RULE}\n${heading}`, ...unique(texts.map((text) => text.trimEnd()))].join('\n\n');

/** Code that was copied from another project has its notice in a comment, which the build leaves out. */
const commentNotices = (files) =>
  files
    .map((file) => read(file))
    .filter(hasCopyright)
    .flatMap((text) => text.match(COMMENT) ?? [])
    .filter(hasCopyright);

function packageHeading(name, version, licence) {
  if (!licence || ![...ALLOWED, EXCEPTIONS[name]?.licence].includes(licence))
    throw new Error(
      `The licence of ${name} is not allowed: ${licence ?? 'unknown'}. Use another package, or see "Notices" in scripts/README.md.`,
    );
  return `Package: ${name} ${version}\nLicence: ${licence}`;
}

function licenceTexts(folder, { author, license }) {
  const names = readdirSync(resolve(root, folder)).sort();
  const textsOf = (pattern) =>
    names.filter((name) => pattern.test(name)).map((name) => read(folder, name));
  const texts = textsOf(/^(licen[cs]e|copying)/i);
  if (texts.length === 0) {
    const copyright = /^Copyright .*/m.exec(textsOf(/^readme/i).join('\n'))?.[0];
    texts.push(copyright ?? `By ${author?.name ?? author ?? 'its authors'}`, keptText(license));
  }
  return [...texts, ...textsOf(/^(notice|third.?party)/i)];
}

function packageSection(folder, files, more = []) {
  const manifest = JSON.parse(read(folder, 'package.json'));
  const { name, version, license } = manifest;
  return section(packageHeading(name, version, license), [
    ...(name in EXCEPTIONS ? [EXCEPTIONS[name].remark] : []),
    ...licenceTexts(folder, manifest),
    ...more,
    ...commentNotices(files),
  ]);
}

function openpgpSections() {
  const [folder] = PACKAGE_FOLDER.exec(OPENPGP);
  const { devDependencies } = JSON.parse(read(folder, 'package.json'));
  const { sources } = JSON.parse(read(`${OPENPGP}.map`));
  const names = unique(sources.flatMap((file) => PACKAGE_FOLDER.exec(file)?.[1] ?? [])).sort();
  return [
    packageSection(folder, [OPENPGP.replace('.min', '')], [keptText('GPL-3.0')]),
    ...names.map((name) =>
      section(packageHeading(name, devDependencies[name]?.replace(/^[~^]/, ''), IN_OPENPGP[name]), [
        'openpgp.cjs contains this version or a later one.',
        keptText(`openpgp/${name.replace('@', '').replace('/', '-')}`),
      ]),
    ),
  ];
}

/** Takes esbuild's metafiles. Throws if a package's licence is not allowed. */
export function noticesText(metafiles) {
  const inputs = metafiles
    .flatMap(({ outputs }) => Object.values(outputs))
    .flatMap((output) => Object.entries(output.inputs));
  const files = unique(
    inputs.flatMap(([file, { bytesInOutput }]) => (bytesInOutput > 0 ? file : [])),
  ).sort();
  const folderOf = (file) => PACKAGE_FOLDER.exec(file)?.[0];
  const scriptsIn = (folder) =>
    files.filter((file) => /\.([cm]?js|tsx?|css)$/.test(file) && folderOf(file) === folder);
  const folders = unique(files.flatMap((file) => folderOf(file) ?? []));
  const sections = [
    'Cluster Backup is under the licence in the file LICENSE. It contains the following work of others.',
    ...folders.map((folder) => packageSection(folder, scriptsIn(folder))),
    ...openpgpSections(),
    section("In Cluster Backup's own source", [
      ...commentNotices(scriptsIn(undefined)),
      keptText('Apache-2.0'),
    ]),
  ];
  return `${unique(sections).join('\n\n')}\n`;
}
