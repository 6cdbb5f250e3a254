#include "programs/operator/running/watch.h"

#include <fmt/format.h>

namespace banyan::kubernetes {
namespace {

// A short watch bounds the time for which a dead connection can go unnoticed.
constexpr Duration kWatchTime = 60s, kWatchDeadline = 75s;

}  // namespace

Watch::Watch(Loop& loop, ApiConnection& connection, const Kind& kind, std::string space,
             OnChange on_change, Log log)
    : loop_(loop),
      connection_(connection),
      kind_(kind),
      space_(std::move(space)),
      on_change_(std::move(on_change)),
      log_(std::move(log)) {
  loop_.post([this] { find_version(); });
}

HttpRequest Watch::request_for(Bytes form, Bytes query) const {
  return {.url = fmt::format("{}?{}{}{}", path_of(kind_, space_), query,
                             kind_.is_watched_whole ? "" : "&labelSelector=",
                             kind_.is_watched_whole ? "" : kResourceLabel),
          .headers = {{"Accept", fmt::format("application/json;as={};g=meta.k8s.io;v=v1", form)}},
          .may_repeat = true};
}

void Watch::find_version() {
  connection_.start(request_for("PartialObjectMetadataList", "limit=1"),
                    [this](Result<HttpResponse> got) {
                      if (!got) return begin_again(got.error().describe());
                      const Result<Object> list = read_response(*got, "GET", kind_);
                      if (!list) return begin_again(list.error().describe());
                      version_ = at(*list, "metadata.resourceVersion").text;
                      if (version_.empty()) return begin_again("the list has no resource version");
                      turn(true);
                      follow();
                    });
}

void Watch::follow() {
  HttpRequest request = request_for(
      "PartialObjectMetadata",
      fmt::format("watch=1&allowWatchBookmarks=true&timeoutSeconds={}&resourceVersion={}",
                  kWatchTime / 1s, version_));
  request.timeout = kWatchDeadline;
  request.on_body = [this](Bytes piece) { take_piece(piece); };
  line_.clear();
  connection_.start(std::move(request), [this, began = loop_.now()](Result<HttpResponse> got) {
    if (!got) return begin_again(got.error().describe());
    if (got->status / 100 != 2)
      return begin_again(read_response(*got, "WATCH", kind_).error().describe());
    // An API server that shuts down ends its watches early, which is no failure.
    if (loop_.now() < began + 1s || version_.empty()) return begin_again("");
    pause_ = 0s;
    if (!std::exchange(cause_, "").empty())
      log_(fmt::format("The watch of {} works again.", kind_.plural));
    follow();
  });
}

void Watch::take_piece(Bytes piece) {
  for (std::size_t end = 0; (end = piece.find('\n')) != Bytes::npos; piece.remove_prefix(end + 1))
    take_event(std::exchange(line_, "").append(piece.substr(0, end)));
  line_ += piece;
}

// The usual error says that the version is too old.
void Watch::take_event(Bytes line) {
  if (version_.empty()) return;
  const Object event = json::read_foreign(line).value_or(Object());
  const std::string& type = at(event, "type").text;
  version_ = type == "ERROR" ? "" : at(event, "object.metadata.resourceVersion").text;
  if (version_.empty()) return turn(false);
  if (type != "BOOKMARK") on_change_(kind_, at(event, "object"), type == "MODIFIED");
}

void Watch::turn(bool is_on) {
  if (is_on_.exchange(is_on) != is_on) on_change_(kind_, Object(), false);
}

void Watch::begin_again(const std::string& cause) {
  constexpr Duration kFirst = 500ms, kMost = 30s;
  turn(false);
  if (!cause.empty() && std::exchange(cause_, cause) != cause)
    log_(fmt::format("The watch of {} has failed, so they are polled: {}", kind_.plural, cause));
  pause_ = std::clamp(2 * pause_, kFirst, kMost);
  loop_.call_at(std::max(loop_.now() + pause_, connection_.held_back_until()),
                [this] { find_version(); });
}

}  // namespace banyan::kubernetes
