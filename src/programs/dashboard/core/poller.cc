#include "programs/dashboard/core/poller.h"

#include <utility>

namespace banyan::dashboard {
namespace {

client::Deployment with_client_name(client::Deployment deployment) {
  deployment.login.client_name = "banyan-dashboard";
  return deployment;
}

SurveyorOptions asking_for_latencies(Loop& loop, Board& board) {
  return {.extra = {{{"INFO", "commandstats"}, {"LATENCY", "HISTOGRAM"}}, Latencies::kInterval},
          .on_extra = [&](const std::string& address, std::span<const resp::Value> replies) {
            board.latencies().on_report(address, replies[0], replies[1], loop.unix_ms());
          }};
}

}  // namespace

Poller::Poller(Loop& loop, client::Deployment deployment, Board& board, OnEvents on_events)
    : loop_(loop),
      board_(board),
      on_events_(std::move(on_events)),
      surveyor_(loop, with_client_name(std::move(deployment)), board.survey(),
                asking_for_latencies(loop, board)) {
  tick();
}

void Poller::tick() {
  const UnixMs now = loop_.unix_ms();
  const std::chrono::milliseconds gap(now - std::exchange(ticked_, now));
  const std::string events =
      board_.refresh(now, gap > Surveyor::kInterval + Surveyor::kReplyTimeout);
  surveyor_.follow_survey();
  timer_ = loop_.call_after(Surveyor::kInterval, [this] { tick(); });
  on_events_(events);
}

}  // namespace banyan::dashboard
