#include "search/matching/passages.h"

#include "search/analysis/ideographs.h"

namespace banyan::search {
namespace {

constexpr std::size_t kBytesOfWord = 6;

bool ends_context(char c) {
  return !is_word_byte(c) && c != '\\' && (c == '\t' || static_cast<unsigned char>(c) >= ' ');
}
bool is_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

std::size_t next_character(Bytes text, std::size_t at) {
  while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xc0) == 0x80) ++at;
  return at;
}

void append_tagged(std::string& out, Bytes text, std::size_t begin, std::span<const Mark> marks,
                   const Marking* tags) {
  for (const Mark& mark : tags == nullptr ? std::span<const Mark>() : marks) {
    if (&mark != marks.data() && mark.begin == begin)  // Chinese words have nothing between them
      out.resize(out.size() - tags->close.size());
    else
      out.append(text.substr(begin, mark.begin - begin)).append(tags->open);
    out.append(text.substr(mark.begin, mark.end - mark.begin)).append(tags->close);
    begin = mark.end;
  }
  out += text.substr(begin);
}

// Makes one space of each run of white space from this offset on.
void squeeze_spaces(std::string& text, std::size_t begin) {
  std::size_t end = begin;
  for (std::size_t at = begin; at < text.size(); ++at)
    if (!is_blank(text[at]))
      text[end++] = text[at];
    else if (end == begin || text[end - 1] != ' ')
      text[end++] = ' ';
  text.resize(end);
}

struct Passage {
  std::span<const Mark> marks;
  double score = 0;
};

std::vector<Passage> best_passages(std::span<const Mark> marks, std::size_t count) {
  std::vector<Passage> all;
  std::set<const void*> terms;
  for (const Mark& mark : marks) {
    if (all.empty() || mark.position - all.back().marks.back().position > kWordsBetweenMarksMax) {
      all.push_back({{&mark, 0}});
      terms.clear();
    }
    all.back().marks = {all.back().marks.data(), &mark + 1};
    if (terms.insert(mark.term).second) all.back().score += mark.score;
  }
  if (all.size() <= count) return all;
  std::ranges::stable_sort(all, std::greater<>(), &Passage::score);
  all.resize(count);
  std::ranges::sort(all, {}, [](const Passage& each) { return each.marks.data(); });
  return all;
}

// These two functions move a limit towards the passage, until no word is cut. Text without spaces
// between its words may be cut between any two characters.
std::size_t begin_of_context(Bytes text, std::size_t limit, std::size_t begin) {
  std::size_t at = limit;
  while (at < begin && !ends_context(text[at])) ++at;
  if (at == begin && Ideographs::begins(text.substr(begin)))
    return std::min(next_character(text, limit), begin);
  while (at < begin && ends_context(text[at])) ++at;
  return at;
}

std::size_t end_of_context(Bytes text, std::size_t limit, std::size_t end) {
  std::size_t last = limit;
  while (last > end && !ends_context(text[last])) --last;
  if (last == end && Ideographs::begins(text.substr(end))) last = limit;
  while (last > end && ends_context(text[last])) --last;
  return std::max(next_character(text, last + 1), end);
}

std::string beginning_of(Bytes text, const Marking& summary) {
  std::string out(
      text.substr(0, next_character(text, kBytesOfWord * (summary.words * summary.fragments + 1))));
  squeeze_spaces(out, 0);
  const auto last = std::find_if(out.rbegin(), out.rend(), ends_context);
  if (last != out.rend()) out.erase(last.base(), out.end());
  while (!out.empty() && is_blank(out.back())) out.pop_back();
  return out;
}

}  // namespace

std::string with_tags(Bytes text, std::span<const Mark> marks, const Marking& tags) {
  std::string out;
  out.reserve(text.size() + marks.size() * (tags.open.size() + tags.close.size()));
  append_tagged(out, text, 0, marks, &tags);
  return out;
}

std::string summary_of(Bytes text, std::span<const Mark> marks, const Marking& summary,
                       const Marking* tags) {
  if (marks.empty()) return beginning_of(text, summary);
  const std::vector<Passage> passages = best_passages(marks, summary.fragments);
  std::string out;
  for (std::size_t i = 0; i < passages.size(); ++i) {
    const std::span<const Mark> its = passages[i].marks;
    std::size_t begin = its.front().begin, end = its.back().end;
    if (const std::size_t others = its.back().position - its.front().position + 1 - its.size();
        others < summary.words) {
      const std::size_t bytes = (summary.words - others) / 2 * kBytesOfWord;
      const std::size_t first = i == 0 ? 0 : passages[i - 1].marks.back().end;
      const std::size_t last =
          i + 1 == passages.size() ? text.size() - 1 : passages[i + 1].marks.front().begin;
      begin = begin_of_context(text, std::max(begin - std::min(begin, bytes), first), begin);
      end = end_of_context(text, std::min(end + bytes, last), end);
    }
    const std::size_t before = out.size();
    append_tagged(out, text.substr(0, end), begin, its, tags);
    squeeze_spaces(out, before);
    out += summary.separator;
  }
  return out;
}

}  // namespace banyan::search
