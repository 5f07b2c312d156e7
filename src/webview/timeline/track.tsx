import { useId, useMemo, useState } from 'preact/hooks';
import type { Scale, Tick } from './axis';
import { hasModifier, MarkList, markText, Tooltip } from './popups';
import {
  barsPath,
  type Mark,
  MARK_RADIUS,
  MARK_STYLES,
  marksAt,
  marksPath,
  sizePaths,
} from './shapes';

export interface TrackProps {
  /** For screen readers: "Backups of prod". */
  label: string;
  /** Oldest first. */
  marks: readonly Mark[];
  scale: Scale;
  ticks: readonly Tick[];
  /** The end of the axis is the present. */
  endsNow?: boolean | undefined;
  /** The IDs of the selected marks. */
  selected?: readonly string[] | undefined;
  /** Leaves room above the marks for their amounts and sizes. */
  hasChart?: boolean | undefined;
  /** @param adds the mark was chosen with Space, or with a modifier key */
  onChoose?: ((mark: Mark, adds: boolean) => void) | undefined;
}

/** Heights in pixels. */
const CHART_PX = 26;
const MARKS_PX = 22;
/** How many marks a page key skips. */
const PAGE_MARKS = 10;

/** The marks of one lane. To the keyboard and to screen readers, it is a list box. */
export function Track(props: TrackProps) {
  const { label, marks, scale, ticks, endsNow, selected = [], hasChart, onChoose } = props;
  const [activeId, setActiveId] = useState<string>();
  const [isFocusVisible, setFocusVisible] = useState(false);
  const [hovered, setHovered] = useState<readonly Mark[]>([]);
  const [listed, setListed] = useState<readonly Mark[]>([]);
  const optionId = useId();
  const found = marks.findIndex(({ id }) => id === activeId);
  const index = found < 0 ? marks.length - 1 : found;
  const active = marks[index];
  const chartHeight = hasChart ? CHART_PX : 0;
  const y = chartHeight + MARKS_PX / 2;
  const height = chartHeight + MARKS_PX;
  const drawing = useMemo(
    () => <Drawing marks={marks} scale={scale} chartHeight={chartHeight} y={y} />,
    [marks, scale, chartHeight],
  );

  const choose = (mark: Mark, adds: boolean) => {
    setActiveId(mark.id);
    setListed([]);
    setHovered([]);
    onChoose?.(mark, adds);
  };
  const pointedAt = (event: MouseEvent & { currentTarget: Element }) =>
    marksAt(marks, scale, event.clientX - event.currentTarget.getBoundingClientRect().left);
  const onClick = (event: MouseEvent & { currentTarget: Element }) => {
    const pointed = pointedAt(event);
    if (pointed.length === 1 && pointed[0]) choose(pointed[0], hasModifier(event));
    else setListed(pointed);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const target = {
      ArrowLeft: index - 1,
      ArrowRight: index + 1,
      PageUp: index - PAGE_MARKS,
      PageDown: index + PAGE_MARKS,
      Home: 0,
      End: Infinity,
    }[event.key];
    const chooses = event.key === 'Enter' || event.key === ' ';
    setListed((before) => (target !== undefined || event.key === 'Escape' ? [] : before));
    // With a modifier, these keys are the editor's shortcuts.
    if (event.altKey || (!chooses && (target === undefined || hasModifier(event)))) return;
    event.preventDefault();
    setFocusVisible(true);
    if (target !== undefined)
      setActiveId(marks[Math.max(0, Math.min(marks.length - 1, target))]?.id);
    else if (active) choose(active, event.key === ' ' || hasModifier(event));
  };
  const ring = (mark: Mark, name: string) => (
    <circle class={`ring ${name}`} cx={scale.x(mark.time)} cy={y} r={MARK_RADIUS + 4} />
  );
  const described = hovered.length > 0 ? hovered : isFocusVisible && active ? [active] : [];
  return (
    <div
      class="track"
      role={active ? 'listbox' : undefined}
      tabIndex={active ? 0 : undefined}
      {...(active && {
        'aria-label': label,
        'aria-orientation': 'horizontal',
        'aria-multiselectable': props.selected !== undefined,
        'aria-activedescendant': `${optionId}-${index}`,
      })}
      onKeyDown={onKeyDown}
      onFocus={({ currentTarget }) => setFocusVisible(currentTarget.matches(':focus-visible'))}
      onBlur={() => {
        setFocusVisible(false);
        setListed([]);
      }}
    >
      <svg
        aria-hidden="true"
        class={hovered.length > 0 ? 'hit' : ''}
        height={height}
        onClick={onClick}
        onMouseMove={(event) => setHovered(pointedAt(event))}
        onMouseLeave={() => setHovered([])}
      >
        <path
          class="grid"
          d={ticks.map(({ x }) => `M${Math.round(x) + 0.5} 0V${height}`).join('')}
        />
        {endsNow && <path class="now" d={`M${scale.x(scale.until)} 0V${height}`} />}
        {drawing}
        {marks.filter(({ id }) => selected.includes(id)).map((mark) => ring(mark, 'selected'))}
        {/* A ring would cover the count of the older marks. */}
        {described[0] && described[0].time >= scale.from && ring(described[0], 'active')}
      </svg>
      {active && (
        <span
          key={index}
          id={`${optionId}-${index}`}
          class="hidden"
          role="option"
          aria-posinset={index + 1}
          aria-setsize={marks.length}
          aria-selected={selected.includes(active.id)}
        >
          {markText(active)}
        </span>
      )}
      {listed.length > 0 ? (
        <MarkList key={listed[0]?.id} marks={listed} scale={scale} onChoose={choose} />
      ) : (
        described.length > 0 && <Tooltip marks={described} scale={scale} />
      )}
    </div>
  );
}

function Drawing(props: { marks: readonly Mark[]; scale: Scale; chartHeight: number; y: number }) {
  const { marks, scale, chartHeight, y } = props;
  const sizes = sizePaths(marks, scale, chartHeight);
  const older = marks.filter(({ time }) => time < scale.from);
  const hasOlderProblem = older.some(({ style }) => style === 'bad');
  return (
    <g>
      {sizes && <path class="size-area" d={sizes.area} />}
      {sizes && <path class="size-line" d={sizes.line} />}
      <path class="amounts" d={barsPath(marks, scale, chartHeight)} />
      <path class="base" d={`M${scale.x(scale.from)} ${y}H${scale.x(scale.until)}`} />
      {MARK_STYLES.map((style) => (
        <path class={`mark mark-${style}`} d={marksPath(marks, style, scale, y)} />
      ))}
      {older.length > 0 && (
        <text class={hasOlderProblem ? 'older bad' : 'older'} x={scale.x(-Infinity)} y={y - 2}>
          {older.length < 1000 ? older.length : `${Math.floor(older.length / 1000)}k`} older
          <tspan x={scale.x(-Infinity)} dy="11">
            {older.length === 1 ? ' backup' : ' backups'}
          </tspan>
        </text>
      )}
    </g>
  );
}
