using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace RpcNet.ArgumentValidation;

/// <summary>Walks the arguments of one call, lets <see cref="Validator"/> check each value, and collects the errors by path.</summary>
internal sealed class ValidationRun(RuleCatalog catalog, IServiceProvider? services, CancellationToken cancellationToken = default)
{
    private const int MaxErrors = 200;
    private const int MaxErrorsInMessage = 10;
    private const int MaxTextLength = 500;
    private const int MaxKeyLength = 64;

    private readonly List<PathStep> _path = [];
    private readonly HashSet<object> _visited = new(ReferenceEqualityComparer.Instance);
    private readonly List<ValidationResult> _results = [];
    private readonly List<(string Path, string Message)> _errors = [];
    private bool _isInJson;

    /// <summary>Whether values may lack required members. The application's own rules don't run then: no filter has seen the call.</summary>
    /// <remarks>A partial run completes synchronously.</remarks>
    public bool IsPartial { get; init; }

    private bool IsFull => _errors.Count >= MaxErrors;

    /// <summary>Validates an argument, or the item of a stream with this index.</summary>
    public async ValueTask ValidateAsync(ValueRules parameter, object? value, long? index)
    {
        _visited.Clear();
        _path.Clear();
        _path.Add(new(parameter.Name));
        if (index is { } position)
        {
            _path.Add(new(Index: position));
        }

        await CheckValueAsync(parameter, value, owner: value ?? new object()).ConfigureAwait(false);
        await VisitAsync(value).ConfigureAwait(false);
    }

    /// <summary>Returns null if everything was valid.</summary>
    public RpcFaultException? CreateFault(bool mayHaveExecuted)
    {
        if (_errors.Count == 0)
        {
            return null;
        }

        var errors = _errors.Distinct().ToList();
        var first = string.Join(" ", errors.Take(MaxErrorsInMessage).Select(static e => $"{e.Path}: {e.Message}")).ReplaceLineEndings(" ");
        var total = errors.Count > MaxErrorsInMessage ? $" ({(IsFull ? "at least " : "")}{errors.Count} errors in all)" : "";
        return new RpcFaultException(RpcStatusCode.InvalidArgument, first + total)
        {
            MayHaveExecuted = mayHaveExecuted,
            ValidationErrors = errors.GroupBy(static e => e.Path, static e => e.Message).ToDictionary(static g => g.Key, static g => g.ToArray()),
        };
    }

    private async ValueTask VisitAsync(object? value, PathStep step)
    {
        _path.Add(step);
        await VisitAsync(value).ConfigureAwait(false);
        _path.RemoveAt(_path.Count - 1);
    }

    private async ValueTask VisitAsync(object? value)
    {
        if (value is null or string || IsFull || catalog.RulesOf(value.GetType()) is not { Own.IsSkipped: false } rules || (value is not ValueType && !_visited.Add(value)))
        {
            return;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        var before = _errors.Count;
        var wasInJson = _isInJson;
        _isInJson |= rules.IsJson;
        await VisitMembersAsync(value, rules).ConfigureAwait(false);
        if (rules.GetItems?.Invoke(value) is { } items)
        {
            await VisitItemsAsync(items).ConfigureAwait(false);
        }
        else if (rules.GetPair?.Invoke(value) is var (key, entry))
        {
            await VisitAsync(key, new("Key")).ConfigureAwait(false);
            await VisitAsync(entry, new("Value")).ConfigureAwait(false);
        }

        for (var i = 0; value is ITuple tuple && i < tuple.Length; i++)
        {
            await VisitAsync(tuple[i], new($"Item{i + 1}")).ConfigureAwait(false);
        }

        _isInJson = wasInJson;

        // As in Validator, the rules of a whole object can rely on valid members.
        if (_errors.Count == before && rules.Own.Attributes.Length > 0)
        {
            AddForObject(await CheckAsync(rules.Own, value, CreateContext(rules.Own, value)).ConfigureAwait(false));
        }

        if (_errors.Count == before && !IsPartial && value is IValidatableObject validatable)
        {
            AddForObject(await AskAsync(validatable, CreateContext(rules.Own, value)).ConfigureAwait(false) ?? []);
        }
    }

    /// <summary>As in Validator, an object that can validate itself asynchronously isn't also asked synchronously.</summary>
    private async ValueTask<IEnumerable<ValidationResult>?> AskAsync(IValidatableObject value, ValidationContext context)
    {
        if (value is not IAsyncValidatableObject asynchronous)
        {
            return value.Validate(context);
        }

        var results = asynchronous.ValidateAsync(context, cancellationToken) ?? AsyncEnumerable.Empty<ValidationResult>();
        return await results.OfType<ValidationResult>().Take(MaxErrors).ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask VisitMembersAsync(object owner, TypeRules rules)
    {
        foreach (var member in rules.Members)
        {
            if (member.IsOnlyInJson && !_isInJson)
            {
                continue;
            }

            object? value;
            try
            {
                value = member.GetValue(owner);
            }
            catch (TargetInvocationException) when (_errors.Count > 0)
            {
                // The getter may depend on an invalid member. The call fails anyway.
                continue;
            }

            _path.Add(new(member.Rules.Name));
            await CheckValueAsync(member.Rules, value, owner).ConfigureAwait(false);
            await VisitAsync(member.HasNestedRules ? value : null).ConfigureAwait(false);
            _path.RemoveAt(_path.Count - 1);
        }
    }

    private async ValueTask VisitItemsAsync(IEnumerable items)
    {
        var index = 0;
        foreach (var item in items)
        {
            if (IsFull)
            {
                return;
            }

            var pair = item is DictionaryEntry entry ? (entry.Key, entry.Value) : item is ValueType ? catalog.RulesOf(item.GetType()).GetPair?.Invoke(item) : null;
            var step = new PathStep(Key: pair?.Key, Index: index++);
            await VisitAsync(pair?.Key, step).ConfigureAwait(false);
            await VisitAsync(pair is null ? item : pair.Value.Value, step).ConfigureAwait(false);
        }
    }

    private async ValueTask CheckValueAsync(ValueRules rules, object? value, object owner)
    {
        if (rules.Attributes.Length > 0)
        {
            var context = CreateContext(rules, owner);
            context.MemberName = rules.Name;
            foreach (var result in await CheckAsync(rules, value, context).ConfigureAwait(false))
            {
                Add(member: null, result);
            }
        }
    }

    private async ValueTask<List<ValidationResult>> CheckAsync(ValueRules rules, object? value, ValidationContext context)
    {
        _results.Clear();
        try
        {
            if (rules.IsAsync && !IsPartial)
            {
                await Validator.TryValidateValueAsync(value, context, _results, rules.Attributes, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                Validator.TryValidateValue(value, context, _results, IsPartial ? rules.Attributes.Where(IsBuiltIn) : rules.Attributes);
            }
        }
        catch (Exception e) when (e is OverflowException or RegexMatchTimeoutException)
        {
            // [Range(1, 100)] converts a long or double to int. Bad input must not look like a failure of the server.
            var rule = rules.Attributes.FirstOrDefault(a => e is OverflowException ? a is RangeAttribute : a is RegularExpressionAttribute);
            _results.Add(new(rule?.FormatErrorMessage(context.DisplayName)));
        }

        return _results;
    }

    private static bool IsBuiltIn(ValidationAttribute rule) => rule is not CustomValidationAttribute && TypeRules.IsOfTheFramework(rule.GetType());

    private ValidationContext CreateContext(ValueRules rules, object instance) => new(instance, rules.DisplayName, services, items: null);

    private void AddForObject(IEnumerable<ValidationResult?> results)
    {
        foreach (var result in results.OfType<ValidationResult>().Take(MaxErrors))
        {
            foreach (var member in result.MemberNames.DefaultIfEmpty())
            {
                Add(member, result);
            }
        }
    }

    private void Add(string? member, ValidationResult result)
    {
        if (!IsFull)
        {
            var path = string.Concat(_path)[1..] + (string.IsNullOrEmpty(member) ? "" : "." + Shorten(member, MaxTextLength));
            _errors.Add((path, Shorten(result.ErrorMessage ?? "The value is invalid.", MaxTextLength)));
        }
    }

    /// <summary>Keys and messages can hold the caller's input.</summary>
    private static string Shorten(string text, int length) => text.Length <= length ? text : text[..length] + "…";

    /// <summary>A part of a path: a member, a dictionary's key, or an index.</summary>
    private readonly record struct PathStep(string? Member = null, object? Key = null, long Index = 0)
    {
        /// <summary>The time to write a number's digits grows faster than its length, so the index stands for a huge key.</summary>
        private object Shown => Key is BigInteger number && number.GetByteCount() > MaxKeyLength ? Index : Key ?? Index;

        public override string ToString() =>
            Member is null ? $"[{Shorten(Convert.ToString(Shown, CultureInfo.InvariantCulture) ?? "", MaxKeyLength)}]" : "." + Member;
    }
}
