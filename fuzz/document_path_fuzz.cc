// Property: any text is refused or evaluated, and the static path that is logged for a match leads
// to that match and to nothing else. A projection gives valid JSON.
#include "base/check.h"
#include "data/documents/parser.h"
#include "data/documents/recipe.h"
#include "data/documents/text.h"
#include "data/json_path/selector.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const auto document = documents::Parser({1, 2}).parse(
      R"({"a":[1,{"n":2.5,"s":"text"},[null,true]],"b":"^t","q\"":[{"":0,"\\\n":1}],"10":{}})");
  const auto path = json_path::parse_path({reinterpret_cast<const char*>(data), size},
                                          json_path::Projections::accepted);
  if (!path) return 0;
  if (path->projection != nullptr) {
    const auto term = json_path::Selector(document->root()).evaluate(*path);
    if (term && !term->values.empty()) {
      const documents::Value last = term->values.back().value;
      CHECK(depth_of(last) > documents::kDepthMax ||
            documents::Parser({1, 2}).parse(json_of(last)));
    }
    return 0;
  }
  json_path::Trails trails;
  auto matches = json_path::Selector(document->root()).locate(path->segments, trails);
  if (!matches) return 0;
  CHECK(!path->is_static() || matches->size() <= 1);
  matches->resize(std::min<std::size_t>(matches->size(), 100));
  json_path::keep_outermost(*matches);
  for (const json_path::Match& match : *matches) {
    const std::string text = documents::path_of(match.location());
    const auto logged = json_path::parse_path(text);
    CHECK(logged && logged->is_static());
    const auto found = json_path::Selector(document->root()).select(logged->segments);
    CHECK(found && found->size() == 1 && found->front().value.data() == match.value.data());
  }
  return 0;
}
