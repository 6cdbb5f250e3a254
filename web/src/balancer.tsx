// What the balancer is doing, and what its decisions have achieved.
import { get } from "./api";
import { Empty, Facts, Failure, Panel } from "./parts";
import { usePoll } from "./poll";
import * as text from "./text";

const INTERVAL_MS = 2000;

interface Decision {
  time: number;
  state: "proposed" | "running" | "done" | "stopped";
  action: string;
  reason: string;
  effect: string;
}
interface Report {
  mode: "off" | "dry-run" | "load";
  activity: string;
  shardsNeeded: number;
  secondsUntilFull: number | null;
  decisions: Decision[];
}

function Decisions({ decisions }: { decisions: Decision[] }) {
  return (
    <div class="scroll flush" tabIndex={0}>
      <table aria-label="Decisions">
        <thead>
          <tr>
            {["Time", "State", "Decision", "Reason", "Effect"].map((name) => (
              <th key={name} scope="col">{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {[...decisions].reverse().map((each) => (
            <tr key={each.time}>
              <th scope="row">{text.clock(each.time)}</th>
              <td>{each.state}</td>
              <td class="prose">{each.action}</td>
              <td class="prose">{each.reason}</td>
              <td class="prose">{each.effect || text.UNKNOWN}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Balancer() {
  const polled = usePoll("balancer", () => get<Report>("/api/slots/balancer"), () => INTERVAL_MS);
  const report = polled.reply;
  const full = report?.secondsUntilFull ?? null;
  const hint = (report?.mode === "dry-run" ? "Dry run. " : "") + (report?.activity ?? "");
  return (
    <Panel title="Balancer" hint={hint}>
      <Failure what="The balancer's report" polled={polled} />
      {report?.mode === "off" && (
        <Empty title="The balancer is off">
          Start the dashboard with --balance dry-run to see what it would move.
        </Empty>
      )}
      {report && report.mode !== "off" && (
        <Facts
          facts={[
            ["Shards needed", report.shardsNeeded ? `${report.shardsNeeded}` : ""],
            ["Memory full in", full === null ? "" : text.span(full * 1000)],
          ]}
        />
      )}
      {report && report.decisions.length > 0 && <Decisions decisions={report.decisions} />}
    </Panel>
  );
}
