#include "data/documents/parser.h"

#include <fmt/core.h>
#include <simdjson.h>

#include <nlohmann/json.hpp>

#include "data/documents/builder.h"
#include "data/documents/sections.h"
#include "data/documents/spelling.h"

namespace banyan::documents {

namespace {

constexpr std::size_t kSectionBytesMax = 256UL * 1024;

// `offset` is that of the first byte that cannot be right.
Error invalid_text(Bytes text, std::size_t offset, Bytes cause) {
  const Bytes before = text.substr(0, offset);
  return Error(Errc::err, fmt::format("invalid JSON: {} at line {} column {}", cause,
                                      1 + std::ranges::count(before, '\n'),
                                      before.size() - before.rfind('\n')));
}

// Removes the library's prefix and its quotation of the input, which may be long or private.
std::string cause_in(const nlohmann::json::exception& error, const std::string& token) {
  constexpr int kNumberOverflow = 406;
  if (error.id == kNumberOverflow) return "number out of range";
  std::string cause = error.what();
  const std::string quotation = "; last read: '" + token + "'";
  if (const std::size_t at = cause.find(quotation); at != Bytes::npos)
    cause.erase(at, quotation.size());
  const std::size_t dash = cause.find(" - ");
  return cause.substr(dash == Bytes::npos ? 0 : dash + 3, 200);
}

// Counts the brackets that end a container.
std::size_t count_ends(Bytes text) {
  std::size_t count = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\\') {
      ++at;
    } else if (text[at] == '"') {
      is_in_string = !is_in_string;
    } else if (!is_in_string && (text[at] == ']' || text[at] == '}')) {
      ++count;
    }
  }
  return count;
}

}  // namespace

// The public functions after read() are the events of nlohmann/json, and return false to stop it.
class Parser::Readers {
 public:
  explicit Readers(const HashSecret& secret) : builder_(secret) {}

  void begin(const ParseOptions& options) {
    options_ = options;
    sections_.emplace(options.section_bytes);
  }
  Result<> add(Bytes part) {
    while (const std::optional<Sections::Section> section = sections_->next(part))
      if (!read_section(*section)) return std::unexpected(take().error());
    return {};
  }
  Result<Document> finish() {
    read_section(sections_->last());
    return take();
  }
  std::size_t forget() { return builder_.forget(); }
  Result<Document> read(Bytes text, const ParseOptions& options) {
    options_ = options;
    read_section({text});
    return take();
  }

  bool null() {
    builder_.null();
    return true;
  }
  bool boolean(bool value) {
    builder_.boolean(value);
    return true;
  }
  bool number_integer(std::int64_t value) {
    if (rounds()) return add_rounded(static_cast<double>(value));
    builder_.integer(value);
    return true;
  }
  bool number_unsigned(std::uint64_t value) {
    if (rounds()) return add_rounded(static_cast<double>(value));
    builder_.natural(value);
    return true;
  }
  bool number_float(double value, Bytes /*text*/) {
    if (rounds()) return add_rounded(value);
    builder_.real(value);
    return true;
  }
  bool string(Bytes value) {
    builder_.string(has_escapes_ ? spell(value, spelling_) : value);
    return true;
  }
  bool key(Bytes value) {
    if (continued_ != 0) return true;
    builder_.name(has_escapes_ ? spell(value, spelling_) : value);
    return true;
  }
  static bool binary(nlohmann::json::binary_t& /*value*/) { return false; }
  bool start_object(std::size_t /*count*/) { return start(Kind::object); }
  bool start_array(std::size_t /*count*/) { return start(Kind::array); }
  bool end_object() { return end_array(); }
  bool end_array() {
    if (--ends_left_ >= unfinished_) builder_.close();
    return true;
  }
  bool parse_error(std::size_t bytes_read, const std::string& token,
                   const nlohmann::json::exception& error) {
    const bool is_text = simdjson::validate_utf8(text_.data(), text_.size());
    return stop(
        invalid_text(text_, bytes_read - 1,
                     (is_text ? "" : "Couldn't parse as UTF-8 string; ") + cause_in(error, token)));
  }

 private:
  using Element = simdjson::dom::element;

  bool stop(Error error) {
    error_ = std::move(error);
    return false;
  }
  bool rounds() const { return options_.precision && builder_.is_among_numbers(); }
  bool add_rounded(double value) {
    const std::optional<double> rounded = round_to(*options_.precision, value);
    if (!rounded) return stop(fail("value out of range for the FPHA type").error());
    builder_.real(*rounded);
    return true;
  }
  bool open(Kind container) {
    if (builder_.depth() >= options_.depth_max) return stop(too_deep().error());
    builder_.open(container);
    return true;
  }

  bool start(Kind container) {
    if (continued_ == 0) return open(container);
    --continued_;
    return true;
  }

  Result<Document> take() {
    Document document = error_ ? Document() : Document(builder_.value());
    builder_.clear();
    if (error_) return std::unexpected(*std::exchange(error_, std::nullopt));
    return document;
  }
  bool read_section(const Sections::Section& section) {
    text_ = section.text;
    if (text_.starts_with('\xef'))
      return stop(invalid_text(text_, 0, "byte order mark or other stray character"));
    has_escapes_ = text_.contains('\\');
    Element root;
    if (!(parse_quickly(root) ? add(root, section.continued, section.unfinished)
                              : read_slowly(section)))
      return false;
    builder_.settle();
    return true;
  }
  bool parse_quickly(Element& root) {
    // simdjson takes a zero byte after a number or a word for the end of the text.
    if (text_.empty() || text_.size() > kSectionBytesMax || text_.contains('\0')) return false;
    if (text_.size() > quick_.capacity() &&
        quick_.allocate(text_.size(), kStoredDepthMax + 2) != simdjson::SUCCESS)
      return false;
    return quick_.parse(text_.data(), text_.size()).get(root) == simdjson::SUCCESS;
  }
  bool read_slowly(const Sections::Section& section) {
    continued_ = section.continued;
    unfinished_ = section.unfinished;
    ends_left_ = unfinished_ == 0 ? SIZE_MAX : count_ends(text_);
    if (!nlohmann::json::sax_parse(text_.begin(), text_.end(), this)) return false;
    const std::size_t zero = text_.find('\0');
    return zero == Bytes::npos || stop(invalid_text(text_, zero, "unexpected zero byte"));
  }

  [[gnu::always_inline]] bool add(Element element, std::size_t continued, std::size_t unfinished) {
    using Type = simdjson::dom::element_type;
    const Type type = element.type();
    if (type == Type::STRING) return string(element.get_string().value_unsafe());
    if (type == Type::INT64) return number_integer(element.get_int64().value_unsafe());
    if (type == Type::DOUBLE) return number_float(element.get_double().value_unsafe(), {});
    if (type == Type::OBJECT)
      return add_items<Kind::object>(element.get_object().value_unsafe(), continued, unfinished);
    if (type == Type::ARRAY)
      return add_items<Kind::array>(element.get_array().value_unsafe(), continued, unfinished);
    if (type == Type::BOOL) return boolean(element.get_bool().value_unsafe());
    if (type == Type::UINT64) return number_unsigned(element.get_uint64().value_unsafe());
    return type == Type::NULL_VALUE && null();
  }
  // Takes several reals in a row, as vectors have them. Returns false if it has taken none.
  [[gnu::flatten, gnu::noinline]] bool add_reals(simdjson::dom::array::iterator& from,
                                                 simdjson::dom::array::iterator end) {
    if (options_.precision) return false;
    double reals[kRealsMax];
    std::size_t count = 0;
    auto at = from;
    for (; count < kRealsMax && at != end && (*at).type() == simdjson::dom::element_type::DOUBLE;
         ++at)
      reals[count++] = (*at).get_double().value_unsafe();
    builder_.reals({reals, count});
    from = at;
    return count > 0;
  }
  // Only the first item can continue an earlier section, and only the last can be unfinished.
  template <Kind kKind, class Container>
  [[gnu::noinline]] bool add_items(Container items, std::size_t continued, std::size_t unfinished) {
    if (continued == 0 && !open(kKind)) return false;
    std::size_t inner = continued == 0 ? 0 : continued - 1;
    for (auto at = items.begin(), end = items.end(); at != end; inner = 0) {
      Element value;
      if constexpr (kKind == Kind::object) {
        if (inner == 0) key(at.key());
        value = at.value();
      } else {
        value = *at;
        if (value.type() == simdjson::dom::element_type::DOUBLE && add_reals(at, end)) continue;
      }
      ++at;
      if (!add(value, inner, unfinished != 0 && at == end ? unfinished - 1 : 0)) return false;
    }
    if (unfinished == 0) builder_.close();
    return true;
  }

  Builder builder_;
  simdjson::dom::parser quick_;
  std::string spelling_;
  Bytes text_;
  ParseOptions options_;
  std::optional<Sections> sections_;
  // For nlohmann/json: the first and the last brackets of a section only complete it.
  std::size_t continued_ = 0, unfinished_ = 0, ends_left_ = 0;
  bool has_escapes_ = false;
  std::optional<Error> error_;
};

Parser::Parser(const HashSecret& secret) : secret_(secret) {}

Parser::~Parser() = default;

Result<Document> Parser::parse(Bytes text, const ParseOptions& options) {
  if (text.size() > UINT32_MAX) return fail("the JSON text is longer than 4 GiB");
  if (text.size() <= options.section_bytes) {
    if (readers_ == nullptr) readers_ = std::make_unique<Readers>(secret_);
    return readers_->read(text, options);
  }
  Readers readers(secret_);  // the buffers for a long text are not kept
  readers.begin(options);
  if (readers.add(text))
    if (Result<Document> document = readers.finish()) return document;
  return Readers(secret_).read(text, options);  // for the place of the error in the whole text
}

void Parser::begin(const ParseOptions& options) {
  readers_ = std::make_unique<Readers>(secret_);
  readers_->begin(options);
}

Result<> Parser::add(Bytes part) { return readers_->add(part); }
Result<Document> Parser::finish() { return readers_->finish(); }
std::size_t Parser::forget() { return readers_->forget(); }

std::unexpected<Error> too_deep() {
  return fail(
      fmt::format("recursion limit exceeded: a document may have at most {} levels", kDepthMax));
}

}  // namespace banyan::documents
