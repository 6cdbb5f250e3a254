// Property: the words of a query by labels are refused, or give the same reply whether the findings
// are used where they arise or are first packed for a coordinator.
#include <cmath>
#include <ranges>

#include "base/check.h"
#include "data/time_series/queries/answer.h"

using namespace banyan;
using namespace banyan::time_series;

namespace {

constexpr std::int64_t kWorkMax = 2'000'000;  // EMPTY can ask for any number of rows

View view_of(Bytes name, std::initializer_list<Sample> samples) {
  Series series;
  std::string labels;
  for (const Bytes text : {Bytes("a"), Bytes("1"), Bytes("b"), name})
    Identity::append_text(labels, text);
  series.set_name(name);
  series.set_labels(labels);
  for (const Sample& each : samples) (void)series.add(each, DuplicatePolicy::last);
  return series.view();
}

std::size_t bytes_of_reply(Answer& answer) {
  for (std::int64_t work = 1000; !answer.advance(work);) work = 1000;
  resp::Output output;
  resp::ReplyWriter reply(output, resp::Protocol::resp3);
  answer.write(reply);
  return output.size();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::vector<Bytes> words;
  for (const auto word : std::views::split(Bytes(reinterpret_cast<const char*>(data), size), ' '))
    words.emplace_back(word);
  if (words.size() < 2 || !is_label_query(words[0])) return 0;
  const Result<LabelQuery> query = parse_label_query(words);
  if (!query) return 0;
  Answer direct(*query, resp::Protocol::resp3), coordinated(*query, resp::Protocol::resp3);
  for (const View& view : {view_of("x", {{0, 1}, {10, NAN}, {25, 1e308}, {26, 1e308}}),
                           view_of("y", {{10, -2}, {kTimestampMax, 0}}), view_of("z", {})}) {
    if (!query->matches(view.identity())) continue;
    std::int64_t work = kWorkMax;
    const std::optional<Finding> finding = Finder(*query).advance(view, work);
    if (!finding) return 0;
    std::string packed;
    pack_finding(packed, *finding);
    Bytes rest = packed;
    const std::optional<Finding> unpacked = unpack_finding(rest, *query);
    CHECK(unpacked && rest.empty() && unpacked->rows == finding->rows);
    direct.add(*finding);
    coordinated.add(*unpacked);
  }
  CHECK(bytes_of_reply(direct) == bytes_of_reply(coordinated));
  return 0;
}
