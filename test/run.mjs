// `node test/run.mjs` runs the quick steps, `… rest` the others, `… all` both, and `… NAME` the named ones.
// `… all AREA` runs those of one area. Steps run in parallel after the build.
import { spawn } from 'node:child_process';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { clearTimeout, setInterval, setTimeout } from 'node:timers';
import { ensureInstalled, root } from './install.mjs';
import { notSampled } from './longTrials.mjs';
import { all, areas, quick, rest } from './steps.mjs';

const STEP_MINUTES = process.env.CLUSTER_BACKUP_TEST_CRASHES === 'all' ? 300 : 60;
/** More than the cores, because a step waits for engines or the editor about half of the time. */
const USUAL_STEPS = availableParallelism() + 2;
const SLOWEST_FILES = 30;
const SLOWEST_TESTS = 10;
const strict = ['1', 'true'].includes(process.env.CI ?? '');
/** The folder for each step's output. */
const folder = join(root, 'test-output', 'steps');

const running = new Set();
let stopping = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    stopping = true;
    // The children stop their own processes, and this process waits for them.
    setTimeout(() => process.exit(1), 15_000).unref();
    for (const child of running) end(child, 'SIGTERM');
  });
}

/** Signals a program's whole process group, which includes the programs that npm starts. */
function end({ pid }, signal) {
  try {
    process.kill(process.platform === 'win32' ? pid : -pid, signal);
  } catch {
    // The process has already exited.
  }
}

/** Runs one program of a step. Returns its exit code, or a text that says why there is none. */
async function runProgram({ program, args, env }, { out, counts }) {
  const child = spawn(program, args, {
    cwd: root,
    env: { ...process.env, CLUSTER_BACKUP_TEST_COUNTS: counts, ...env },
    stdio: ['ignore', out, out],
    detached: process.platform !== 'win32',
  });
  running.add(child);
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    end(child, 'SIGTERM');
    setTimeout(() => end(child, 'SIGKILL'), 15_000).unref();
  }, STEP_MINUTES * 60_000);
  const how = await new Promise((done) => {
    child.once('error', (error) => done(error.message));
    child.once('exit', (code, signal) => done(code ?? signal));
  });
  clearTimeout(timer);
  running.delete(child);
  return late ? `not done after ${STEP_MINUTES} minutes` : how;
}

async function runStep(step) {
  const file = join(folder, `${step.name}.txt`);
  const counts = join(folder, `${step.name}.json`);
  const began = Date.now();
  const out = await open(file, 'w');
  let how = 0;
  for (const program of step.commands) {
    how = stopping
      ? 'nothing, as this was stopped'
      : await runProgram(program, { out: out.fd, counts });
    if (how !== 0) break;
  }
  await out.close();
  const seconds = Math.round((Date.now() - began) / 1000);
  const result = { passed: 0, failed: 0, skipped: 0 };
  Object.assign(result, { failures: [], files: {}, missing: [], slow: [] });
  if (step.tests) Object.assign(result, await readFile(counts, 'utf8').then(JSON.parse, () => {}));
  // Mocha's exit code is the number of failed tests, including those that lack a program.
  const expected = step.tests ? result.failed + result.missing.length : 0;
  const isExpected = how === 0 || (typeof how === 'number' && expected > 0);
  let problem = isExpected ? undefined : `ended with ${how}`;
  if (step.tests && result.passed + result.failed + result.missing.length === 0) {
    problem ??= 'ran no test';
  }
  if (strict && result.skipped > 0)
    problem ??= `skipped ${result.skipped}, which CI does not allow`;
  return { step, file, seconds, problem, ...result };
}

const hasFailed = ({ problem, failed = 0 }) => problem !== undefined || failed > 0;

/** Returns a function that tells which share of the machine's CPU time was used since its previous call. */
function cpuMeter() {
  const sumOf = (...kinds) =>
    cpus()
      .flatMap(({ times }) => kinds.map((kind) => times[kind]))
      .reduce((a, b) => a + b, 0);
  const read = () => ({ busy: sumOf('user', 'nice', 'sys', 'irq'), idle: sumOf('idle') });
  let last = read();
  return () => {
    const first = last;
    last = read();
    const busy = last.busy - first.busy;
    return busy / (busy + last.idle - first.idle);
  };
}

/** Admits up to twice the usual steps, one at a time, while the running ones leave CPU time unused. */
function raiseWhileIdle(limit) {
  const usedShare = cpuMeter();
  setInterval(() => {
    const wanted = usedShare() < 0.85 ? limit.activeCount + 1 : 0;
    limit.concurrency = Math.max(USUAL_STEPS, Math.min(wanted, 2 * USUAL_STEPS));
  }, 20_000).unref();
}

/** Runs steps in parallel, each after its dependencies. Returns the results in the order of the steps. */
async function runAll(steps) {
  const { default: pLimit } = await import('p-limit');
  const limit = pLimit(USUAL_STEPS);
  raiseWhileIdle(limit);
  const idleLimit = pLimit(availableParallelism());
  const ends = new Map();
  for (const step of steps) {
    const needed = (step.after ?? []).flatMap((name) => ends.get(name) ?? []);
    const end = Promise.all(needed).then((before) => {
      const failed = before.find(hasFailed);
      if (failed !== undefined) return { step, problem: `not run: ${failed.step.name} failed` };
      const run = async () => {
        const result = await runStep(step);
        await tell(result);
        return result;
      };
      return step.waits ? idleLimit(run) : limit(run);
    });
    ends.set(step.name, end);
  }
  return Promise.all(ends.values());
}

/** Runs a step's failed files again, each on its own, if support/repeat.ts allows it. */
async function runAgain(result) {
  const { step, problem, failed, files } = result;
  if (problem !== undefined || failed === 0 || stopping) return;
  const { countRepeated, filesToRepeat } = await import('../out/test/support/repeat.js');
  let repeated = 0;
  for (const [at, file] of filesToRepeat(result).entries()) {
    const name = `${step.name}-again-${at + 1}`;
    const second = await runStep({ ...step, name, commands: [step.commands[0].again([file])] });
    await tell({ ...second, step: { ...second.step, title: `${file}, run again on its own` } });
    if (hasFailed(second) || second.missing.length > 0) return;
    repeated += countRepeated(files[file], second.passed);
  }
  if (repeated === 0) return;
  Object.assign(result, { repeated, firstFailures: result.failures, failed: 0, failures: [] });
}

async function tell(result) {
  if (hasFailed(result)) console.log(`\n${await readFile(result.file, 'utf8')}`);
  console.log(`${lineOf(result)}  ${result.step.title}`);
  // In a long output, the failures are hard to find among the tests that lack a program.
  for (const failure of result.failures ?? []) console.log(failure.split('\n', 2).join(':'));
}

function lineOf(result) {
  const { step, seconds = 0, passed, failed, skipped, repeated, missing = [] } = result;
  const tests = step.tests && passed !== undefined ? [`${passed} passed, ${failed} failed`] : [];
  if (skipped > 0) tests.push(`${skipped} skipped`);
  if (repeated > 0) tests.push(`${repeated} repeated`);
  const state = hasFailed(result) ? 'FAILED' : missing.length > 0 ? 'part' : 'ok';
  return `${state.padEnd(7)}${step.name.padEnd(15)}${`${seconds} s`.padStart(6)}  ${tests.join(', ')}`;
}

function printSlowest(heading, count, timed) {
  console.log(`\n${heading}`);
  for (const { step, title, ms } of timed.sort((a, b) => b.ms - a.ms).slice(0, count)) {
    console.log(`${(ms / 1000).toFixed(1).padStart(6)} s  ${step.name}: ${title}`);
  }
}

function chosenSteps(names) {
  if (names.length === 0) return quick;
  if (names.join() === 'rest') return rest;
  if (names.join() === 'all') return all;
  if (names.length === 2 && names[0] === 'all' && areas.has(names[1])) return areas.get(names[1]);
  const unknown = names.find((name) => !all.some((step) => step.name === name));
  if (unknown !== undefined) {
    const list = all.map(({ name }) => name).join(', ');
    console.error(`No step is called ${unknown}; there are ${list}.`);
    process.exit(2);
  }
  return all.filter(({ name }) => name === 'build' || names.includes(name));
}

const began = Date.now();
const usedShare = cpuMeter();
const steps = chosenSteps(process.argv.slice(2));
await ensureInstalled();
await rm(folder, { recursive: true, force: true });
await mkdir(folder, { recursive: true });
const results = await runAll(steps);
for (const result of results) await runAgain(result);

printSlowest(
  'The slowest files',
  SLOWEST_FILES,
  results.flatMap(({ step, files = {} }) =>
    Object.entries(files).map(([title, { ms }]) => ({ step, title, ms })),
  ),
);
printSlowest(
  'The slowest tests',
  SLOWEST_TESTS,
  results.flatMap(({ step, slow = [] }) => slow.map((test) => ({ step, ...test }))),
);
console.log('\nAll steps');
for (const result of results) console.log(lineOf(result));
for (const { step, problem, missing = [], failures = [], firstFailures = [] } of results) {
  for (const part of new Set(missing)) console.log(`\nNot tested in ${step.name}: ${part}`);
  if (problem !== undefined) console.log(`\nFAILED: ${step.name}: ${problem}`);
  for (const failure of failures) console.log(`\nFAILED in ${step.name}: ${failure}`);
  for (const failure of firstFailures) console.log(`\nREPEATED in ${step.name}: ${failure}`);
}
if (notSampled.length > 0)
  console.log(`\nLong trials not in this sample: ${notSampled.join(', ')}`);
const sum = (kind) => results.reduce((all, result) => all + (result[kind] ?? 0), 0);
const broken = results.filter(hasFailed).length;
console.log(
  `\n${Math.round((Date.now() - began) / 1000)} s in all, with the cores ${Math.round(100 * usedShare())}% busy`,
);
console.log(`${sum('repeated')} repeated: failed at first, and succeeded when run again`);
console.log(`${sum('passed')} passed, ${Math.max(sum('failed'), broken)} failed`);
process.exitCode = broken > 0 ? 1 : 0;
