// The route that describes a time series, and returns a bounded number of points for its chart.
//
// How it works  A range with few samples is returned as it is. Any other is divided into buckets,
//               and each has its lowest and its highest value, so that a spike stays visible. Redis
//               serves nobody else while it aggregates, so a long series takes several requests.
//               Timestamps are decimal texts, because many readers of JSON round 63-bit integers.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <map>
#include <memory>

#include "base/number.h"
#include "data/values/type.h"
#include "programs/dashboard/api_data.h"

namespace banyan::dashboard {
namespace {

using http::Status;
using resp::Value;
using Replies = std::vector<Value>;

constexpr std::int64_t kRawSamplesMax = 1000, kBucketsMax = 500;
constexpr std::int64_t kRequestSamples = 200'000, kRequestBucketsMin = 10;
constexpr std::int64_t kTimestampMax = std::numeric_limits<std::int64_t>::max();

struct Range {
  std::int64_t from, to;  // both are included
};
struct Point {
  double low = NAN, high = NAN;
};

// Unlike parse_double(), this reads NaN.
double value_of(const Value& sample) {
  const Bytes text = sample.items[1].text;
  double value = NAN;
  std::from_chars(text.begin(), text.end(), value);
  return value;
}

void write_label(json::Writer& out, const Value& label) {
  if (label.items.size() == 2)
    out.object(
        {{"name", json::bytes(label.items[0].text)}, {"value", json::bytes(label.items[1].text)}});
}

void write_rule(json::Writer& out, const Value& rule) {
  if (rule.items.size() >= 3)
    out.object({{"destination", json::bytes(rule.items[0].text)},
                {"bucket_ms", std::to_string(rule.items[1].integer)},
                {"aggregator", lower(rule.items[2].text)}});
}

void write_point(json::Writer& out, const std::pair<const std::int64_t, Point>& point) {
  out.array({std::to_string(point.first), point.second.low, point.second.high});
}

class SeriesReader final : public std::enable_shared_from_this<SeriesReader> {
 public:
  SeriesReader(Call call, Home home, Range range)
      : call_(std::move(call)), home_(std::move(home)), key_(call_.text("key")), range_(range) {}

  void begin() {
    ask({{"TYPE", key_}, {"TS.INFO", key_}}, [this](Replies& replies) {
      if (!replies[0].is_error() && replies[0].text != values::kTimeSeriesType.name)
        return call_.refuse(Status::conflict, "The key does not hold a time series.");
      if (const Result<> checked = check_reply(replies[1]); !checked)
        return refuse_for_server(call_, checked.error());
      info_ = std::move(replies[1]);
      range_ = {std::max(range_.from, figure("firstTimestamp")),
                std::min(range_.to, figure("lastTimestamp"))};
      has_range() ? read_samples() : answer();
    });
  }

 private:
  std::int64_t figure(Bytes name) const { return member_of_pairs(info_, name).integer; }
  std::int64_t samples() const { return figure("totalSamples"); }
  bool has_range() const { return samples() > 0 && range_.from <= range_.to; }

  void ask(const std::vector<client::Words>& commands, std::function<void(Replies&)> next) {
    call_.context.caller.call_at(
        home_.server, commands,
        [self = shared_from_this(), next = std::move(next)](Result<Replies> replies) {
          replies ? next(*replies) : refuse_for_server(self->call_, replies.error());
        });
  }

  // A user who may not read the samples still gets the description.
  void ask_for_points(const std::vector<client::Words>& commands,
                      std::function<void(Replies&)> next) {
    ask(commands, [this, next = std::move(next)](Replies& replies) {
      for (Value& reply : replies) {
        if (const Result<> checked = check_reply(reply); !checked) {
          points_.clear();
          return answer(checked.error().describe());
        }
        std::erase_if(reply.items, [](const Value& sample) { return sample.items.size() != 2; });
      }
      next(replies);
    });
  }

  client::Words range_command(Range range, const client::Words& options) const {
    client::Words words = {"TS.RANGE", key_, std::to_string(range.from), std::to_string(range.to)};
    words.append_range(options);
    return words;
  }

  void read_samples() {
    const client::Words limit = {"COUNT", std::to_string(kRawSamplesMax + 1)};
    ask_for_points({range_command(range_, limit)}, [this](Replies& replies) {
      if (std::ssize(replies[0].items) > kRawSamplesMax) {
        bucket_ms_ = (range_.to - range_.from) / kBucketsMax + 1;
        return read_buckets(range_.from);
      }
      for (const Value& sample : replies[0].items)
        points_[sample.items[0].integer] = {value_of(sample), value_of(sample)};
      answer();
    });
  }

  // Returns the end of the request that begins with the bucket at `from`.
  std::int64_t end_of_request(std::int64_t from) const {
    const std::int64_t buckets =
        std::max(kBucketsMax * kRequestSamples / samples(), kRequestBucketsMin);
    return (range_.to - from) / bucket_ms_ < buckets ? range_.to : from + buckets * bucket_ms_ - 1;
  }

  // Before Redis 8.8, a query can have only one aggregator.
  void read_buckets(std::int64_t from) {
    const Range part{from, end_of_request(from)};
    const auto command = [&](const char* aggregator) {
      return range_command(
          part, {"ALIGN", "start", "AGGREGATION", aggregator, std::to_string(bucket_ms_)});
    };
    ask_for_points({command("min"), command("max")}, [this, part](Replies& replies) {
      for (const Value& low : replies[0].items) points_[low.items[0].integer].low = value_of(low);
      for (const Value& high : replies[1].items)
        points_[high.items[0].integer].high = value_of(high);
      part.to == range_.to ? answer() : read_buckets(part.to + 1);
    });
  }

  void answer(const std::string& error = "") const {
    const auto text_if = [](bool is_known, std::int64_t number) {
      return is_known ? std::optional(std::to_string(number)) : std::nullopt;
    };
    const Value& source = member_of_pairs(info_, "sourceKey");
    const auto write_source = [&](json::Writer& out) {
      source.is_null() ? out.value(nullptr) : out.bytes(source.text);
    };
    call_.reply({{"samples", samples()},
                 {"first", text_if(samples() > 0, figure("firstTimestamp"))},
                 {"last", text_if(samples() > 0, figure("lastTimestamp"))},
                 {"retention_ms", text_if(figure("retentionTime") > 0, figure("retentionTime"))},
                 {"labels", json::list(member_of_pairs(info_, "labels").items, write_label)},
                 {"source", write_source},
                 {"rules", json::list(member_of_pairs(info_, "rules").items, write_rule)},
                 {"from", text_if(has_range(), range_.from)},
                 {"to", text_if(has_range(), range_.to)},
                 {"bucket_ms", text_if(bucket_ms_ > 0, bucket_ms_)},
                 {"points", json::list(points_, write_point)},
                 {"error", error}});
  }

  const Call call_;
  const Home home_;
  const std::string key_;
  Range range_;
  Value info_;
  std::int64_t bucket_ms_ = 0;  // 0: the points are samples
  std::map<std::int64_t, Point> points_;
};

void show_series(const Call& call) {
  const auto timestamp = [&](Bytes name, std::int64_t otherwise) {
    return call.find(name) == nullptr ? otherwise : parse_int(call.text(name)).value_or(-1);
  };
  const Range range{timestamp("from", 0), timestamp("to", kTimestampMax)};
  if (range.from < 0 || range.to < range.from)
    return call.refuse(Status::bad_request,
                       "'from' and 'to' must be timestamps from 0 to 9223372036854775807, and "
                       "'from' must not be after 'to'");
  if (const std::optional<Home> home = home_for(call))
    std::make_shared<SeriesReader>(call, *home, range)->begin();
}

constexpr Field kSeries[] = {
    kKeyField,
    kKeyGroupField,
    kDatabaseField,
    {"from", Field::Type::text, false,
     "The first timestamp of the range, in decimal digits. The default is the oldest sample."},
    {"to", Field::Type::text, false,
     "The last timestamp of the range, in decimal digits. The default is the newest sample."}};

constexpr Route kSeriesRoutes[] = {
    {"POST", "/api/data/series", Role::read,
     "Describes a time series, and returns up to 1000 points for its chart.", kSeries, show_series},
};

}  // namespace

std::span<const Route> series_routes() { return kSeriesRoutes; }

}  // namespace banyan::dashboard
