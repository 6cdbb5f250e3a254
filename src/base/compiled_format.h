// Declares that the core of fmt::format_to is compiled already, in libfmt. Without this, each unit
// that includes <fmt/format.h> compiles its own copy, which takes two seconds. No source needs to
// include this file: it is one of the parsed headers (cmake/parsed_headers.cmake).
#pragma once

#include <fmt/format.h>

#if !defined(FMT_HEADER_ONLY) && FMT_VERSION < 100000  // later versions declare it themselves
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::format_args, fmt::detail::locale_ref);
#endif
