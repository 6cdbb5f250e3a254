// Property: nothing that another site sends, and no state in a log or a snapshot, ends a site; and
// what a site has saved can be loaded.
//
// The first byte says what the rest is: a section; standings, a report, a compressed message or a
// copy; a saved state or traces; a log; or lines of commands, for which a section is made that is
// concurrent with some writes of this site. Two values have such a section replayed after a copy,
// one of them behind enough writes for it to be folded. Another has the commands as RESP, because a
// revival holds further commands in one of its words.
#include <cstdint>
#include <ranges>

#include "protocols/active/copies/streamed_copy.h"
#include "protocols/active/site_for_test.h"

using namespace banyan;
using namespace banyan::active;

static Section section_of_lines(Bytes lines, const Progress& had) {
  Section section{.site = "b", .writer = 2, .time = 1, .had = std::make_shared<Progress>(had)};
  const auto bytes = std::make_shared<std::string>();
  for (const auto line : std::views::split(lines, '\n')) {
    Command words;
    for (const auto word : std::views::split(line, ' ')) words.emplace_back(word);
    if (!words.empty()) resp::append_command(*bytes, words);
  }
  section.owner = bytes;
  section.bytes = *bytes;
  section.to = section.bytes.size();
  return section;
}

static void replay(Bytes lines) {
  static TestSites sites(2, true);
  for (TestSite& site : sites) site.start();
  (void)sites[1].call({"RPUSH", "l", "a", "b"});
  (void)sites[1].call({"XGROUP", "CREATE", "x", "g", "5-1", "MKSTREAM"});
  sites[1].maintain(0);
  Block out(sites[0]);
  (void)sites[0].site().take(section_of_lines(lines, Slots::all()), Slots::all(), out);
  sites[0].site().finish(out);
  sites[0].copy(sites[1]);
  (void)sites[1].take(sites[0]);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes input(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (data[0] == 'r') return replay(input), 0;
  if (data[0] == 'f') {
    std::string lines;
    for (int i = 0; i < 2100; ++i) lines += "INCR !\n";
    return replay(lines += input), 0;
  }
  static TestSites sites(2);
  TestSite& site = sites[0];
  site.start();
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"INCR", "n"},
                                             {"RPUSH", "l", "a", "b"},
                                             {"HSET", "h", "f", "1"},
                                             {"XADD", "x", "5-1", "f", "v"},
                                             {"XGROUP", "CREATE", "x", "g", "$"}})
    (void)site.call(words);
  Unpacker in(input);
  Block out(site);
  switch (data[0] == 'v' ? 5 : data[0] % 5) {
    case 0:
      if (const Section section = Section::unpack(in); in.is_good())
        (void)site.site().take(section, Slots::all(), out);
      break;
    case 1:
      (void)make_plan(Standing::unpack(in), Standing::unpack(in), true);
      (void)site.peers().on_report("b", Report::unpack(in), unpack_map(in, Progress::unpack));
      (void)uncompressed(std::string(input));
      (void)read_copy(input);
      (void)StreamedCopy({}).add(input);
      CHECK(uncompressed(compressed("1" + std::string(input))) == "1" + std::string(input));
      break;
    case 2:
      (void)Site("a", {}).load(input);
      (void)Traces::unpack(in).find(Progress::all(), 0, 0, "");
      break;
    case 3:
      site.log(0, input, 0);
      break;
    case 5: {
      Section section = section_of_lines("", Slots::all());
      section.bytes = input;
      section.to = input.size();
      (void)site.site().take(section, Slots::all(), out);
      break;
    }
    default:
      (void)site.site().take(section_of_lines(input, Slots::all()), Slots::all(), out);
  }
  site.site().finish(out);
  site.maintain(0);
  CHECK(Site("a", {}).load(site.site().save()));
  return 0;
}
